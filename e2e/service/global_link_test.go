// The network between regions in the campaign: a delay, and cuts that the services notice only by the silence.

//go:build campaign

package service

import (
	"encoding/xml"
	"net"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// roundTrip is the latency between any two regions.
const roundTrip = 100 * time.Millisecond

// link connects two regions.
type link struct{ cut atomic.Bool }

// connect pairs two regions through a link.
func connect(a, b *region) *link {
	l := &link{}
	l.pair(a, b)
	l.pair(b, a)
	return l
}

func (l *link) pair(from, to *region) {
	from.Helper()
	relay, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		from.Fatal(err)
	}
	from.Cleanup(func() { relay.Close() })
	harness.Go(func() {
		for {
			near, err := relay.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", to.peerAddress)
			if err != nil {
				near.Close()
				continue
			}
			harness.Go(func() { l.carry(far, near, roundTrip) }) // for the handshake of TCP
			harness.Go(func() { l.carry(near, far, 0) })
		}
	})
	var own struct {
		Fingerprint string `xml:"DescribePairedRegionsResult>Fingerprint"`
	}
	text, err := to.Ask("DescribePairedRegions")
	if err == nil {
		err = xml.Unmarshal(text, &own)
	}
	if err != nil {
		from.Fatal(err)
	}
	from.Must("PairRegion", "RegionName="+to.name, "Fingerprint="+own.Fingerprint, "Addresses.member.1="+relay.Addr().String(), "FixedAddresses=true")
}

// carry delays one direction of a connection. During a cut it delivers nothing, not even the end of the connection, and
// afterwards it closes a connection that has lost data.
func (l *link) carry(to, from net.Conn, setup time.Duration) {
	type packet struct {
		data []byte
		due  time.Time
	}
	inFlight := make(chan packet, 4096)
	harness.Go(func() {
		defer close(inFlight)
		time.Sleep(setup)
		for buffer := make([]byte, 64<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			inFlight <- packet{append([]byte(nil), buffer[:n]...), time.Now().Add(roundTrip / 2)}
		}
	})
	lost := false
	for p := range inFlight {
		time.Sleep(time.Until(p.due))
		switch {
		case l.cut.Load():
			lost = true
		case lost:
			from.Close()
		default:
			if _, err := to.Write(p.data); err != nil {
				from.Close()
			}
		}
	}
	from.Close()
	if !l.cut.Load() {
		to.Close()
	} else {
		time.AfterFunc(time.Minute, func() { to.Close() })
	}
}
