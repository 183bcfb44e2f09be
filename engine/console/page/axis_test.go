package page

import (
	"fmt"
	"math"
	"testing"
	"time"
)

func TestAxis(t *testing.T) {
	to := time.Date(2026, 3, 9, 14, 50, 0, 0, time.FixedZone("", 5*3600+1800))
	for span, want := range map[time.Duration]string{
		0:                  "[]",
		20 * time.Second:   "[{0.0% 14:49:40} {50.0% 14:49:50} {100.0% 14:50:00}]",
		time.Hour:          "[{16.7% 14:00} {41.7% 14:15} {66.7% 14:30} {91.7% 14:45}]",
		24 * time.Hour:     "[{13.2% 18:00} {38.2% 00:00} {63.2% 06:00} {88.2% 12:00}]",
		4 * 24 * time.Hour: "[{9.5% Mar 6} {34.5% Mar 7} {59.5% Mar 8} {84.5% Mar 9}]",
	} {
		axis := Chart{}.Over(to.Add(-span), to).Axis
		if got := fmt.Sprint(axis.Ticks); got != want {
			t.Errorf("%v: ticks %s, want %s", span, got, want)
		}
		if got := time.UnixMilli(axis.To).UTC().Format("15:04"); got != "14:50" {
			t.Errorf("%v: the script would show the last time as %s", span, got)
		}
	}
}

func TestValuesAndEmptyCharts(t *testing.T) {
	gap := math.NaN()
	c := Draw("", Unit{Bytes, 1024}, 0, Series{"", []float64{0, 50, gap, 100}})
	if l := c.Lines[0]; c.Empty || c.Middle != "50 B" || l.Values != "0 B|50 B||100 B" || l.Dots != "M300 1h0" {
		t.Errorf("%+v", c)
	}
	if c := Draw("", Unit{Bytes, 1024}, 0, Series{"a", []float64{gap, gap}}, Series{"b", nil}); !c.Empty {
		t.Errorf("without values: %+v", c)
	}
}
