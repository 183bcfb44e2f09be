// Log: a disk that does not respond.

package aof

import "time"

// Stalled returns for how long the current write or sync has been running. It takes no lock.
func (l *Log) Stalled() (d time.Duration) {
	for _, began := range []int64{l.began.Load(), l.writing.Load()} {
		if began != 0 {
			d = max(d, time.Duration(l.hooks.Now().UnixNano()-began))
		}
	}
	return d
}
