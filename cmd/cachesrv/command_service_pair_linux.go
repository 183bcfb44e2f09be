// The sub-commands service pair, regions and unpair: the links between the services of several regions.

package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/awscli"
)

// regionEndpoint is the API of one service. Empty options have the defaults of cachesrv aws.
type regionEndpoint struct {
	url, profile, bundle string
	api.DescribePairedRegionsOutput
}

// call performs an action, and decodes its output unless out is nil.
func (e *regionEndpoint) call(c *cobra.Command, out any, words ...string) error {
	words = append([]string{"elasticache", "--output", "json"}, words...)
	for option, value := range map[string]string{"--endpoint-url": e.url, "--profile": e.profile, "--ca-bundle": e.bundle} {
		if value != "" {
			words = append(words, option, value)
		}
	}
	var text, failure bytes.Buffer
	if status := awscli.Run(c.Context(), words, awscli.Surroundings{Out: &text, Err: &failure, Getenv: os.Getenv}); status != 0 {
		return fmt.Errorf("%s: %s", cmp.Or(config.RedactURL(e.url), "the service"), strings.TrimSpace(failure.String()))
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(text.Bytes(), out)
}

func (e *regionEndpoint) describe(c *cobra.Command, options ...string) error {
	e.DescribePairedRegionsOutput = api.DescribePairedRegionsOutput{}
	return e.call(c, &e.DescribePairedRegionsOutput, append([]string{"describe-paired-regions"}, options...)...)
}

// pairFlags are the options of service pair.
type pairFlags struct {
	profiles, bundles, addresses []string
	allowHTTP                    bool
}

func servicePairCommand() *cobra.Command {
	var f pairFlags
	c := &cobra.Command{
		Use:   "pair URL URL...",
		Short: "Pair the services of several regions, so that they can share global datastores",
		Long: `Pair the services of several regions, so that they can share global datastores.

The arguments are the API endpoints of the services. Each needs a --region of its own and --peer-listen. Every service gets the fingerprint
and the addresses of all others, and then the links are tested. No secret is exchanged. Credentials are found as by cachesrv aws, and must
have full access. The command can be repeated, for example to change addresses.`,
		Example: `  cachesrv service pair https://us.example:4443 https://eu.example:4443 --profile=us,eu --ca-bundle=us.crt,eu.crt
  cachesrv service pair http://127.0.0.1:4566 http://127.0.0.1:14566 --address=eu-west-1=gateway.eu.example:4568`,
		Args: cobra.MinimumNArgs(2),
		RunE: func(c *cobra.Command, urls []string) error { return f.pair(c, urls) },
	}
	c.Flags().StringSliceVar(&f.profiles, "profile", nil, "AWS profile with the credentials: one for all services, or one for each")
	c.Flags().StringSliceVar(&f.bundles, "ca-bundle", nil, "CA certificates for HTTPS: one file for all services, or one for each")
	c.Flags().StringSliceVar(&f.addresses, "address", nil, "REGION=HOST:PORT at which the others reach a region, instead of the addresses that it announces")
	c.Flags().BoolVar(&f.allowHTTP, "allow-http", false, "accept endpoints without TLS on other machines, if the network is trusted")
	return c
}

// endpoints validates the command line.
func (f *pairFlags) endpoints(urls []string) (all []*regionEndpoint, _ error) {
	if slices.ContainsFunc([]int{len(f.profiles), len(f.bundles)}, func(n int) bool { return n > 1 && n != len(urls) }) {
		return nil, fmt.Errorf("--profile and --ca-bundle take one value, or one for each of the %d services", len(urls))
	}
	pick := func(values []string, i int) string {
		if len(values) == 0 {
			return ""
		}
		return values[i%len(values)]
	}
	for i, text := range urls {
		at, err := url.Parse(text)
		if err != nil || at.Host == "" {
			return nil, fmt.Errorf("%q is not the URL of a service, such as https://eu.example:4443", config.RedactURL(text))
		}
		ip, _ := netip.ParseAddr(at.Hostname())
		if at.Scheme == "http" && !f.allowHTTP && !ip.IsLoopback() && at.Hostname() != "localhost" {
			return nil, fmt.Errorf("%s: without TLS, its fingerprint could be replaced on the way: use the service's --https, or --allow-http", config.RedactURL(text))
		}
		all = append(all, &regionEndpoint{url: text, profile: pick(f.profiles, i), bundle: pick(f.bundles, i)})
	}
	return all, nil
}

func (f *pairFlags) pair(c *cobra.Command, urls []string) error {
	all, err := f.endpoints(urls)
	if err != nil {
		return err
	}
	fixed := map[string][]string{} // has a key for each region
	for _, e := range all {
		if err := e.describe(c); err != nil {
			return err
		}
		if len(e.Addresses) == 0 || e.Fingerprint == "" {
			return fmt.Errorf("the service of %s does not listen for other regions: start it with --peer-listen", e.RegionName)
		}
		if _, twice := fixed[e.RegionName]; twice {
			return fmt.Errorf("two of the services have the region name %s: start one with another --region", e.RegionName)
		}
		fixed[e.RegionName] = nil
	}
	for _, text := range f.addresses {
		region, address, _ := strings.Cut(text, "=")
		if _, known := fixed[region]; !known || address == "" {
			return fmt.Errorf("--address: %q is not REGION=HOST:PORT for one of the services", text)
		}
		fixed[region] = append(fixed[region], address)
	}
	for _, e := range all {
		for _, other := range all {
			if other == e {
				continue
			}
			words := []string{"pair-region", "--region-name", other.RegionName, "--fingerprint", other.Fingerprint}
			addresses := other.Addresses
			if given := fixed[other.RegionName]; given != nil {
				words, addresses = append(words, "--fixed-addresses"), given
			}
			if err := e.call(c, nil, append(append(words, "--addresses"), addresses...)...); err != nil {
				return fmt.Errorf("%w\nThe pairing is incomplete. Repeat the command to complete it", err)
			}
		}
	}
	return testLinks(c, all)
}

// testLinks prints the state of the links among the services, and fails if one is down.
func testLinks(c *cobra.Command, all []*regionEndpoint) (failure error) {
	for _, e := range all {
		if err := e.describe(c, "--show-status"); err != nil {
			return err
		}
		for _, r := range e.PairedRegions {
			if !slices.ContainsFunc(all, func(other *regionEndpoint) bool { return other.RegionName == r.RegionName }) {
				continue
			}
			fmt.Fprintf(c.OutOrStdout(), "%s -> %s: %s\n", e.RegionName, r.RegionName, linkState(r))
			if r.RoundTripMilliseconds == nil {
				failure = errors.New("the regions are paired, but not all links work: check firewalls, or give other addresses with --address")
			}
		}
	}
	return failure
}

func linkState(r api.PairedRegion) string {
	if r.RoundTripMilliseconds == nil {
		return r.Status + ": " + r.StatusMessage
	}
	return fmt.Sprintf("%s, %d ms round trip", r.Status, *r.RoundTripMilliseconds)
}

func serviceRegionsCommand() *cobra.Command {
	var e regionEndpoint
	c := &cobra.Command{
		Use:   "regions",
		Short: "List this region and the paired ones, and test the links to them",
		Args:  noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := e.describe(c, "--show-status"); err != nil {
				return err
			}
			return printRegions(c.OutOrStdout(), &e.DescribePairedRegionsOutput)
		},
	}
	c.Flags().StringVar(&e.url, "endpoint-url", "", "URL of the service, if it is not on the default local port")
	return c
}

func printRegions(out io.Writer, own *api.DescribePairedRegionsOutput) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "REGION\tADDRESSES\tFINGERPRINT\tSTATE")
	fmt.Fprintf(w, "%s\t%s\t%s\tthis service\n", own.RegionName, cmp.Or(strings.Join(own.Addresses, ","), "-"), cmp.Or(own.Fingerprint, "-"))
	for _, r := range own.PairedRegions {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", r.RegionName, strings.Join(r.Addresses, ","), r.Fingerprint, linkState(r))
	}
	return w.Flush()
}

func serviceUnpairCommand() *cobra.Command {
	var e regionEndpoint
	c := &cobra.Command{
		Use:   "unpair REGION",
		Short: "Stop trusting a paired region",
		Long: `Stop trusting a paired region. That is refused while a global datastore has a member there.

The other region is not contacted, so it may be gone. If it still exists, run the command for its service too.`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return e.call(c, nil, "unpair-region", "--region-name", args[0])
		},
	}
	c.Flags().StringVar(&e.url, "endpoint-url", "", "URL of the service, if it is not on the default local port")
	return c
}
