//go:build linux

// Encryption in transit, which comes to a group and leaves it while clients are connected: by way of the mode in which they may speak TLS or not, at the same port.

package service

import "github.com/cachesrv/cachesrv/service/api"

const (
	modePreferred = "preferred" // as each client likes
	modeRequired  = "required"
)

func (c *cache) encryptionMode() string {
	if c.Clear {
		return modePreferred
	}
	return modeRequired
}

func (c *cache) chooseMode(mode string) error {
	switch {
	case mode != modePreferred && mode != modeRequired:
		return api.InvalidParameterValueException.New("TransitEncryptionMode must be %s or %s, not %q", modePreferred, modeRequired, mode)
	case !c.TLS:
		return api.InvalidParameterCombinationException.New("TransitEncryptionMode requires TransitEncryptionEnabled")
	}
	c.Clear = mode == modePreferred
	return nil
}

// changeEncryption takes one step between no encryption, preferred and required. Two at once would lock clients out.
func (c *cache) changeEncryption(on *bool, mode string) error {
	was := *c
	c.TLS = value(on, c.TLS)
	if mode != "" {
		if err := c.chooseMode(mode); err != nil {
			return err
		}
	}
	switch {
	case c.TLS && !was.TLS && !c.Clear:
		return api.InvalidParameterCombinationException.New("Clients of %s connect without TLS: set TransitEncryptionMode to %s first, and to %s once all clients use TLS", c.ID, modePreferred, modeRequired)
	case c.TLS || !was.TLS:
		return nil
	case !was.Clear:
		return api.InvalidParameterCombinationException.New("Clients of %s must use TLS: set TransitEncryptionMode to %s first, and disable encryption once no client uses TLS", c.ID, modePreferred)
	case len(c.Tokens) > 0 || len(c.Users) > 0:
		return api.InvalidParameterCombinationException.New("An AuthToken and user groups require encryption in transit: remove them first")
	}
	c.Clear = false
	return nil
}
