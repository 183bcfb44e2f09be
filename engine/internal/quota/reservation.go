// Reservation: keeping large writes that run at the same time from being admitted into the same room.

package quota

// Reservation is the room that one client's request has been given in quotas that reject writes. It belongs to the
// goroutine that runs the request, which must call Release afterwards.
type Reservation struct{ held []Demand }

// Hold reserves the large ones of some demands that have passed Check. It returns a quota whose room other requests
// have taken, or nil. It replaces the previous reservation.
func (r *Reservation) Hold(list []Demand) *Quota {
	r.Release()
	for _, d := range list {
		if !d.Quota.Reject || d.Bytes < LargeWrite {
			continue
		}
		if !d.reserve() {
			r.Release()
			return d.Quota.refuse()
		}
		r.held = append(r.held, d)
	}
	return nil
}

func (d Demand) reserve() bool {
	x := d.Quota.index
	x.reserving.Lock()
	defer x.reserving.Unlock()
	reserved := x.reserved.Load() // first, since a write is counted before its reservation is released
	if !d.within(reserved+x.bytes.Load(), x.keys.Load()) {
		return false
	}
	x.reserved.Add(d.Bytes)
	return true
}

// Release gives the room back.
func (r *Reservation) Release() {
	if r.held != nil {
		r.release()
	}
}

func (r *Reservation) release() {
	for _, d := range r.held {
		d.Quota.index.reserved.Add(-d.Bytes)
	}
	r.held = nil
}
