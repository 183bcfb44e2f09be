// Axis: the time axis of a chart.

package page

import (
	"strconv"
	"time"
)

// Axis is the time range of a chart.
type Axis struct {
	// From and To are the times of the first and last values, in milliseconds. They include the offset of their time
	// zone, so that the script shows the same times as the ticks, whatever the browser's zone is.
	From, To int64
	Ticks    []Tick
}

// Tick is a labeled time. At is its position, such as "25%".
type Tick struct{ At, Label string }

// maxTicks is how many labels fit below the narrowest chart.
const maxTicks = 5

var tickSteps = []time.Duration{
	10 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute,
	30 * time.Minute, time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, 24 * time.Hour, 48 * time.Hour,
	7 * 24 * time.Hour,
}

// Over returns the chart with a time axis. Its values are evenly spaced from from to to, and are labeled in the time
// zone of to.
func (c Chart) Over(from, to time.Time) Chart {
	_, offset := to.Zone()
	shift := time.Duration(offset) * time.Second
	from, to = from.UTC().Add(shift), to.UTC().Add(shift)
	c.Axis = Axis{From: from.UnixMilli(), To: to.UnixMilli()}
	span := to.Sub(from)
	if span <= 0 {
		return c
	}
	var step time.Duration
	for _, step = range tickSteps {
		if span < maxTicks*step {
			break
		}
	}
	layout := "15:04"
	switch {
	case step < time.Minute:
		layout = "15:04:05"
	case step >= 24*time.Hour:
		layout = "Jan 2"
	}
	for at := from.Add(step - 1).Truncate(step); !at.After(to) && len(c.Axis.Ticks) < maxTicks; at = at.Add(step) {
		percent := 100 * float64(at.Sub(from)) / float64(span)
		c.Axis.Ticks = append(c.Axis.Ticks, Tick{strconv.FormatFloat(percent, 'f', 1, 64) + "%", at.Format(layout)})
	}
	return c
}
