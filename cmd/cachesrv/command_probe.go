// The sub-command probe: an HTTP health check from inside a container that has no other program.

package main

import (
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"
)

func probeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "probe URL",
		Short: "Request /healthz or /readyz of a server: status 0 for 200 OK, else 1 and the reason",
		Long: `Request /healthz or /readyz of a server: status 0 for 200 OK, else 1 and the reason.

Use it as an exec probe in Kubernetes where allow-from or protected mode refuses the kubelet's own requests.`,
		Example: `  cachesrv probe http://127.0.0.1:9121/readyz`,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			request, err := http.NewRequestWithContext(c.Context(), http.MethodGet, args[0], nil)
			if err != nil {
				return err
			}
			client := &http.Client{Timeout: 2 * pingPatience, Transport: &http.Transport{DisableKeepAlives: true}} // no proxy
			response, err := client.Do(request)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			body, err := io.ReadAll(io.LimitReader(response.Body, 4<<10))
			if err != nil {
				return err
			}
			text := strings.TrimSpace(string(body))
			if response.StatusCode != http.StatusOK {
				return fmt.Errorf("%s: %s", response.Status, text)
			}
			fmt.Fprintln(c.OutOrStdout(), text)
			return nil
		},
	}
}
