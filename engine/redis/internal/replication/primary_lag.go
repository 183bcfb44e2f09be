// Replication lag: the age of the oldest change that a replica has not applied.

package replication

import (
	"sort"
	"sync"
	"time"
)

// streamTimes records when the stream reached its offsets, on the engine's clock. It is fed when changes are sent to
// replicas and once a second, so recording a change does not read the clock.
type streamTimes struct {
	mu      sync.Mutex // guards the fields below; a leaf
	samples []streamTime
	first   uint64 // the offset of the first sample; when earlier bytes were written is unknown
}

// streamTime records the approximate write time of the bytes between the previous sample and end.
type streamTime struct {
	end uint64
	at  time.Duration
}

const (
	lagResolution = 10 * time.Millisecond
	lagPrecision  = 16 // old samples are merged while the error stays near this fraction of their age
	maxLagSamples = 1024
)

func (t *streamTimes) note(end uint64, now time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := len(t.samples); n > 0 {
		last := &t.samples[n-1]
		if end <= last.end {
			return
		}
		if now-last.at < lagResolution {
			last.end = end
			return
		}
	} else {
		t.first = end
	}
	if len(t.samples) >= maxLagSamples {
		t.thin(now)
	}
	t.samples = append(t.samples, streamTime{end, now})
}

// thin merges samples that are close together for their age. mu is held.
func (t *streamTimes) thin(now time.Duration) {
	kept := t.samples[:1]
	for _, s := range t.samples[1:] {
		if last := &kept[len(kept)-1]; s.at-last.at <= (now-s.at)/lagPrecision {
			last.end = s.end
		} else {
			kept = append(kept, s)
		}
	}
	t.samples = kept
}

// reset discards all samples: the stream continues at the offsets of another history.
func (t *streamTimes) reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.samples = nil
}

// after returns when the first byte after an offset was written; false if there is none yet.
func (t *streamTimes) after(offset uint64) (at time.Duration, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := sort.Search(len(t.samples), func(i int) bool { return t.samples[i].end > offset })
	if i == len(t.samples) {
		return 0, false
	}
	return t.samples[i].at, true
}

// age returns how long ago the first byte after an offset was written: 0 if the stream ends there, and a negative value
// if that was before the first sample.
func (t *streamTimes) age(offset, end uint64, now time.Duration) time.Duration {
	t.note(end, now)
	t.mu.Lock()
	known := offset >= t.first
	t.mu.Unlock()
	switch at, behind := t.after(offset); {
	case !behind:
		return 0
	case known:
		return max(now-at, 0)
	}
	return -1
}

// ackOverdue is the time after which a replica, which acknowledges once a second, is considered stalled.
const ackOverdue = 1500 * time.Millisecond

// lag is the replication lag of a replica that acknowledged an offset at some time. Between two acknowledgements it is
// the lag at the last one: otherwise a healthy replica would appear to be up to a second behind.
func (t *streamTimes) lag(offset uint64, acked, now time.Duration) time.Duration {
	written, behind := t.after(offset)
	switch {
	case !behind:
		return 0
	case now-acked > ackOverdue:
		return now - written
	}
	return max(acked-written, 0)
}

// replicationLag returns the replica's lag. During a full sync it is the time since the sync was requested.
func (l *ReplicaLink) replicationLag() time.Duration {
	if l.Phase.Load() != PhaseOnline {
		return time.Since(l.since)
	}
	acked := time.Duration(l.Acked.Load())
	return l.mgr.Primary.times.lag(l.AckedOffset(), acked, l.mgr.clock())
}
