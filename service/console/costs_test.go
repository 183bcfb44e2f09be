package console

import "testing"

func TestAmounts(t *testing.T) {
	for amount, want := range map[float64]string{0: "0.00 EUR", 999.999: "1,000.00 EUR", -123: "-123.00 EUR", 1234567.8: "1,234,567.80 EUR"} {
		if got := currency("EUR").format(amount); got != want {
			t.Errorf("%v: %q, want %q", amount, got, want)
		}
	}
}
