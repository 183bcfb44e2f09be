// Tests of parsing and of the relations.

package shape

import (
	"errors"
	"strings"
	"testing"
)

func TestRelations(t *testing.T) {
	const (
		square   = "POLYGON((0 0, 8 0, 8 8, 0 8, 0 0))"
		framed   = "POLYGON((0 0, 8 0, 8 8, 0 8), (3 3, 5 3, 5 5, 3 5))"
		notched  = "POLYGON((0 0, 8 0, 8 8, 4 4, 0 8))"
		northern = "POLYGON((0 50, 90 50, 90 60, 0 60))"
		pacific  = "POLYGON((-170 -10, 170 -10, 170 10, -170 10))"
	)
	for _, c := range []struct{ a, b, flat, spherical string }{
		{"POINT(1 1)", square, "WITHIN INTERSECTS", "="},
		{"POINT(0 1)", square, "INTERSECTS", "="},
		{"POINT(0 9)", square, "DISJOINT", "="},
		{"point (1 1)", "POINT(1 1)", "WITHIN CONTAINS INTERSECTS", "="},
		{square, square, "WITHIN CONTAINS INTERSECTS", "="},
		{"POINT(4 4)", framed, "DISJOINT", "="},
		{square, framed, "CONTAINS INTERSECTS", "="},
		{"POLYGON((3 3, 5 3, 5 5, 3 5))", framed, "INTERSECTS", "="},
		{"POLYGON((2 2, 6 2, 6 6, 2 6))", framed, "INTERSECTS", "="},
		{"POLYGON((0 8, 4 0, 8 8))", notched, "INTERSECTS", "="},
		{"POLYGON((0 0, 8 0, 4 4))", notched, "WITHIN INTERSECTS", "="},
		{"POLYGON((8 8, 9 8, 9 9))", square, "INTERSECTS", "="},
		{"POLYGON((-1 1, 9 1, 9 2, -1 2))", square, "INTERSECTS", "="},
		{"POINT(45 62)", northern, "DISJOINT", "WITHIN INTERSECTS"},
		{"POINT(45 52)", northern, "WITHIN INTERSECTS", "DISJOINT"},
		{"POINT(-175 0)", pacific, "DISJOINT", "WITHIN INTERSECTS"},
		{"POINT(175 0)", pacific, "DISJOINT", "WITHIN INTERSECTS"},
		{square, pacific, "WITHIN INTERSECTS", "DISJOINT"},
		{"POINT(34.900005 29.700005)", "POLYGON((34.9 29.7, 34.90001 29.7, 34.90001 29.70001, 34.9 29.70001))", "WITHIN INTERSECTS", "="},
	} {
		for spherical, want := range map[bool]string{false: c.flat, true: strings.Replace(c.spherical, "=", c.flat, 1)} {
			a, errA := Parse(c.a, spherical)
			b, errB := Parse(c.b, spherical)
			if err := errors.Join(errA, errB); err != nil {
				t.Fatalf("%s, %s: %v", c.a, c.b, err)
			}
			var got []string
			for relation, name := range Relations {
				if a.Is(Relation(relation), b) {
					got = append(got, name)
				}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s to %s (spherical: %v): got %v, want %s", c.a, c.b, spherical, got, want)
			}
		}
	}
}

func TestInvalidShapes(t *testing.T) {
	for wkt, want := range map[string]error{
		"": errSyntax, "POINT(1)": errSyntax, "POINT(1 2 3)": errSyntax, "POINT(1 2) x": errSyntax, "LINESTRING(0 0, 1 1)": errSyntax,
		"POLYGON()": errSyntax, "POLYGON((0 0, 1 0, 1 1),)": errSyntax, "POLYGON((0 0, 1 0, 1 1)": errSyntax,
		"POINT(nan 0)": errRange, "POINT(0 91)": errRange,
		"POLYGON((0 0, 1 1, 0 0))":                                errInvalid,
		"POLYGON((0 0, 1 0, 2 0))":                                errInvalid,
		"POLYGON((0 0, 2 2, 2 0, 0 2))":                           errInvalid,
		"POLYGON((0 0, 1 0, 1 1), (5 5, 6 5, 6 6))":               errInvalid,
		"POLYGON((0 80, 120 80, -120 80))":                        errPole,
		"POLYGON((" + strings.Repeat("1 1,", MaxPoints) + "1 1))": errTooLarge,
	} {
		if _, err := Parse(wkt, true); !errors.Is(err, want) {
			t.Errorf("%.60s: got %v, want %v", wkt, err, want)
		}
	}
}
