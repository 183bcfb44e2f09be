// Serverless caches of a service.

package harness

import (
	"encoding/xml"
	"fmt"
)

// ServerlessCache is a part of the API's description of one.
type ServerlessCache struct {
	Status                   string
	Endpoint, ReaderEndpoint Endpoint
}

// Serverless waits until a serverless cache is available.
func (c *Caches) Serverless(name string) ServerlessCache {
	c.T.Helper()
	var out struct {
		Cache ServerlessCache `xml:"DescribeServerlessCachesResult>ServerlessCaches>member"`
	}
	Eventually(c.T, Patience, name+" is available", func() (bool, string) {
		text, err := c.Ask("DescribeServerlessCaches", "ServerlessCacheName="+name)
		if err == nil {
			err = xml.Unmarshal(text, &out)
		}
		return err == nil && out.Cache.Status == "available", fmt.Sprint(out.Cache.Status, err)
	})
	return out.Cache
}
