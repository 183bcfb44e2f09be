//go:build linux

// Reserved nodes. A reservation holds memory for its node type, and replaces the rate of as many running nodes.

package actions

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

// pricesFile is the operator's price table in the service's directory. It is read at each use.
const pricesFile = "prices.csv"

const (
	reservationKind  = "reserved-instance" // in ARNs
	maxReservedNodes = 1000                // of one purchase
)

// loadPrices returns the price table, or nil if there is none.
func loadPrices(s *state.State) (*nodetype.Prices, error) {
	prices, err := nodetype.ReadPrices(filepath.Join(s.Options.Dir, pricesFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, api.InvalidParameterValueException.New("The price table cannot be read: %v", err)
	}
	return prices, nil
}

// rate is what a node must share with a reservation to be covered by it. Redis and Valkey count as one engine, because a
// cache can change between them.
type rate struct {
	nodeType string
	protocol records.Protocol
}

func rateOf(nodeType, engine string) rate {
	return rate{strings.ToLower(nodeType), records.KindOf(engine).Protocol}
}

// activeReservations returns the reservations whose term has not ended, oldest first.
func activeReservations(s *state.State) []*records.Reservation {
	list := slices.DeleteFunc(s.Reservations().All(), func(r *records.Reservation) bool { return !r.Active(time.Now()) })
	slices.SortStableFunc(list, func(a, b *records.Reservation) int { return a.Start.Compare(b.Start) })
	return list
}

// reservedMemory returns the memory of the reserved nodes that the running ones do not use.
func reservedMemory(s *state.State, running map[rate]int) (memory int64) {
	covered := map[rate]int{}
	for _, r := range activeReservations(s) {
		of := rateOf(r.Offering.NodeType, r.Offering.Engine)
		used := max(0, min(r.Count, running[of]-covered[of]))
		covered[of] += used
		memory += int64(r.Count-used) * r.Memory
	}
	return memory
}

// offeringID depends on the prices too, so that a purchase never pays other prices than those the buyer has seen.
func offeringID(o nodetype.Offering) string {
	b := sha256.Sum256(fmt.Appendf(nil, "%s %s %d %v %v", o.NodeType, o.Engine, o.Years, o.Upfront, o.Hourly))
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

func offeringNotFound(id string) error {
	return api.ReservedCacheNodesOfferingNotFoundFault.New("Offering %s not found. Offerings are the rows with a term in %s in the service directory.", id, pricesFile)
}

func reservationNotFound(id string) error {
	return api.ReservedCacheNodeNotFoundFault.New("Reserved cache node %s not found.", id)
}

// offerings returns the offering with an ID, or all.
func offerings(s *state.State, id string) (list []nodetype.Offering, err error) {
	prices, err := loadPrices(s)
	if err != nil {
		return nil, err
	}
	if prices != nil {
		list = slices.DeleteFunc(prices.Offerings, func(o nodetype.Offering) bool { return differs(id, offeringID(o)) })
	}
	if id != "" && len(list) == 0 {
		return nil, offeringNotFound(id)
	}
	return list, nil
}

// offeringFilter has the filters that both Describe actions share.
type offeringFilter struct{ id, nodeType, duration, engine, payment string }

// matches accepts a duration in years or in seconds.
func (f offeringFilter) matches(o nodetype.Offering) bool {
	return !differs(f.id, offeringID(o)) && !differs(f.nodeType, o.NodeType) && !differs(f.engine, o.Engine) && !differs(f.payment, o.Type()) &&
		(!differs(f.duration, strconv.Itoa(o.Years)) || f.duration == strconv.Itoa(int(o.Term().Seconds())))
}

func renderOffering(o nodetype.Offering) api.ReservedCacheNodesOffering {
	return api.ReservedCacheNodesOffering{ReservedCacheNodesOfferingId: offeringID(o), CacheNodeType: o.NodeType, Duration: int(o.Term().Seconds()), FixedPrice: o.Upfront,
		ProductDescription: o.Engine, OfferingType: o.Type(), RecurringCharges: []api.RecurringCharge{{RecurringChargeAmount: o.Hourly, RecurringChargeFrequency: "Hourly"}}}
}

func renderReservation(s *state.State, r *records.Reservation) *api.ReservedCacheNode {
	o := renderOffering(r.Offering)
	out := &api.ReservedCacheNode{ReservedCacheNodeId: r.ID, ReservationARN: s.ARN(reservationKind, r.ID), StartTime: r.Start, CacheNodeCount: r.Count, State: "active",
		ReservedCacheNodesOfferingId: o.ReservedCacheNodesOfferingId, CacheNodeType: o.CacheNodeType, Duration: o.Duration, FixedPrice: o.FixedPrice,
		ProductDescription: o.ProductDescription, OfferingType: o.OfferingType, RecurringCharges: o.RecurringCharges}
	if !r.Active(time.Now()) {
		out.State = "retired"
	}
	return out
}

func describeReservedCacheNodesOfferings(_ context.Context, s *state.State, in *api.DescribeReservedCacheNodesOfferingsInput) (*api.ReservedCacheNodesOfferingMessage, error) {
	list, err := offerings(s, in.ReservedCacheNodesOfferingId)
	filter := offeringFilter{"", in.CacheNodeType, in.Duration, in.ProductDescription, in.OfferingType}
	out := &api.ReservedCacheNodesOfferingMessage{}
	for _, o := range list {
		if filter.matches(o) {
			out.ReservedCacheNodesOfferings = append(out.ReservedCacheNodesOfferings, renderOffering(o))
		}
	}
	return out, err
}

func describeReservedCacheNodes(_ context.Context, s *state.State, in *api.DescribeReservedCacheNodesInput) (*api.ReservedCacheNodeMessage, error) {
	all := s.Reservations()
	if id := in.ReservedCacheNodeId; id != "" && all.Rows[strings.ToLower(id)] == nil {
		return nil, reservationNotFound(id)
	}
	filter := offeringFilter{in.ReservedCacheNodesOfferingId, in.CacheNodeType, in.Duration, in.ProductDescription, in.OfferingType}
	out := &api.ReservedCacheNodeMessage{}
	for _, r := range all.All() {
		if !differs(in.ReservedCacheNodeId, r.ID) && filter.matches(r.Offering) {
			out.ReservedCacheNodes = append(out.ReservedCacheNodes, *renderReservation(s, r))
		}
	}
	return out, nil
}

func purchaseReservedCacheNodesOffering(_ context.Context, s *state.State, in *api.PurchaseReservedCacheNodesOfferingInput) (_ *api.PurchaseReservedCacheNodesOfferingOutput, err error) {
	r := &records.Reservation{Count: value(in.CacheNodeCount, 1), Start: time.Now().UTC()}
	if r.Count < 1 || r.Count > maxReservedNodes {
		return nil, api.InvalidParameterValueException.New("CacheNodeCount must be from 1 to %d, not %d.", maxReservedNodes, r.Count)
	}
	generated := strings.Replace(r.Start.Format("ri-2006-01-02-15-04-05.000"), ".", "-", 1)
	if r.ID, err = nameOf("ReservedCacheNodeId", cmp.Or(in.ReservedCacheNodeId, generated), 63); err != nil {
		return nil, err
	}
	if r.Tags, err = tagsOf(in.Tags); err != nil {
		return nil, err
	}
	list, err := offerings(s, in.ReservedCacheNodesOfferingId)
	if err != nil {
		return nil, err
	}
	r.Offering = list[0]
	if r.Memory, err = memoryOf(s, r.Offering.NodeType); err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	if s.Reservations().Rows[r.ID] != nil {
		return nil, api.ReservedCacheNodeAlreadyExistsFault.New("Reserved cache node %s already exists.", r.ID)
	}
	given, running := allocated(s)
	before := reservedMemory(s, running)
	if err := s.Reservations().Put(r.ID, r); err != nil {
		return nil, err
	}
	if all, held := s.TotalMemory(), reservedMemory(s, running); all > 0 && held > before && given+held > all {
		return nil, api.ReservedCacheNodeQuotaExceededFault.New("The reservation needs %s of memory, but only %s is neither allocated nor reserved.",
			state.Gib(held-before), state.Gib(max(0, all-given-before)))
	}
	return &api.PurchaseReservedCacheNodesOfferingOutput{ReservedCacheNode: renderReservation(s, r)}, nil
}
