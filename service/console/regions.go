// The page of paired regions.

package console

import (
	"fmt"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

func (v *visit) regions() (*screen, error) {
	out, err := call[api.DescribePairedRegionsOutput](v, "", "DescribePairedRegions", &api.DescribePairedRegionsInput{ShowStatus: new(true)})
	if err != nil {
		return nil, err
	}
	own := section{Facts: []fact{{"This region", text(out.RegionName)}, {"Addresses for peers", code(strings.Join(out.Addresses, ", "))}, {"Fingerprint", code(out.Fingerprint)}}}
	t := &table{Columns: []string{"Region", "Link", "#Round trip", "Addresses", "Fingerprint"}, Empty: "No paired regions."}
	for _, r := range out.PairedRegions {
		roundTrip := "–"
		if r.RoundTripMilliseconds != nil {
			roundTrip = fmt.Sprint(*r.RoundTripMilliseconds, " ms")
		}
		state := status(r.Status).noted(r.StatusMessage)
		state.Class = "any"
		t.add(text(r.RegionName), state, number(roundTrip), code(strings.Join(r.Addresses, ", ")), code(r.Fingerprint)).Actions = []form{{
			Action: "UnpairRegion", Hidden: []string{"RegionName", r.RegionName}, Button: "Unpair", Danger: true,
			Confirm: "Unpair " + r.RegionName + "? Its service can no longer connect to this one.",
		}}
	}
	sections := []section{own, {Title: "Paired regions", Table: t, Live: 10}}
	if len(out.Addresses) == 0 {
		sections[0].About = "To pair this service, start it with --peer-listen=:4568 and a --region of its own."
	} else {
		sections = append(sections, pairingSection())
	}
	return &screen{Title: "Regions", About: "Paired regions can share global datastores. Each region is a separate service.", Sections: sections}, nil
}

func pairingSection() section {
	fingerprint := input("Fingerprint", "Fingerprint")
	fingerprint.Pattern, fingerprint.Whole = "[0-9a-f]{64}", true
	return section{
		Snippets: []snippet{{"Pair both sides with one command", "cachesrv service pair https://THIS-SERVICE:4443 https://OTHER-SERVICE:4443"}},
		Forms: []form{{
			Title: "Pair a region", About: "Copy the values from this page in the other region's console, and then enter this region's values there.",
			Action: "PairRegion", Button: "Pair region", Fields: []field{
				input("RegionName", "Region"), input("Addresses.member.1", "Address").help("One is enough: the region announces its other hosts."), fingerprint,
			},
		}},
	}
}
