// Shape: a point or polygon, and its text form.

// Package shape parses points and polygons in well-known text (WKT), and tests how they lie to each other.
//
// The same algorithms serve the plane and the sphere. There, X is a longitude and Y the tangent of a latitude, in which
// an arc of a great circle is a function of X much like a straight line: see span.
package shape

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Limits of a shape. Comparing two takes time in proportion to the product of their numbers of points.
const (
	MaxPoints     = 10000
	maxCoordinate = 1e100 // so that products are finite
)

type point struct{ x, y float64 }

// Shape is immutable.
type Shape struct {
	// West and East bound X. On a sphere, West is from -180 to 180, and East is above 180 beyond the antimeridian.
	West, East float64

	space
	south, north float64   // bound Y
	rings        [][]point // closed: the outline, and then the holes; nil for a point
	inner        point     // the point itself, or one in the polygon's interior
	points       int
}

// Points is the number of points that define the shape.
func (s *Shape) Points() int { return s.points }

// Bytes estimates the shape's memory.
func (s *Shape) Bytes() int { return 96 + 32*len(s.rings) + 16*s.points }

var (
	errSyntax   = errors.New("invalid WKT: expected POINT (x y) or POLYGON ((x y, ...), ...)")
	errInvalid  = errors.New("invalid geometry: a ring needs an area, edges must not cross, and holes must lie inside")
	errRange    = errors.New("invalid geometry: a coordinate is out of range")
	errPole     = errors.New("a SPHERICAL polygon that touches or surrounds a pole is not supported")
	errTooLarge = fmt.Errorf("a polygon is limited to %d points", MaxPoints)
)

// Parse reads a POINT or POLYGON. It closes open rings, and accepts them in either direction.
func Parse(wkt string, spherical bool) (*Shape, error) {
	s := &Shape{space: space(spherical)}
	start := max(strings.IndexByte(wkt, '('), 0)
	kind := strings.TrimSpace(wkt[:start])
	body, rest, ok := cutGroup(wkt[start:])
	var err error
	switch {
	case !ok || rest != "":
		err = errSyntax
	case strings.EqualFold(kind, "POINT"):
		s.inner, err = s.parsePoint(body)
		s.West, s.East, s.south, s.north, s.points = s.inner.x, s.inner.x, s.inner.y, s.inner.y, 1
	case strings.EqualFold(kind, "POLYGON"):
		err = s.parsePolygon(body)
	default:
		err = errSyntax
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// cutGroup returns what the leading parentheses enclose, and the text after them.
func cutGroup(text string) (inside, rest string, ok bool) {
	text = strings.TrimSpace(text)
	for i, depth := 0, 0; i < len(text) && text[0] == '('; i++ {
		switch text[i] {
		case '(':
			depth++
		case ')':
			if depth--; depth == 0 {
				return text[1:i], strings.TrimSpace(text[i+1:]), true
			}
		}
	}
	return "", "", false
}

func (s *Shape) parsePoint(text string) (point, error) {
	var numbers []float64
	for word := range strings.FieldsSeq(text) {
		f, err := strconv.ParseFloat(word, 64)
		if err != nil || len(numbers) == 2 {
			return point{}, errSyntax
		}
		numbers = append(numbers, f)
	}
	if len(numbers) != 2 {
		return point{}, errSyntax
	}
	p, most := point{numbers[0], numbers[1]}, point{maxCoordinate, maxCoordinate}
	if s.space == sphere {
		most = point{180, 90}
	}
	if !(math.Abs(p.x) <= most.x && math.Abs(p.y) <= most.y) {
		return p, errRange
	}
	if s.space == sphere {
		p.y = math.Tan(p.y * radian)
	}
	return p, nil
}

func (s *Shape) parsePolygon(text string) error {
	for more := true; more; text, more = strings.CutPrefix(text, ",") {
		body, rest, ok := cutGroup(text)
		if text = rest; !ok {
			return errSyntax
		}
		ring, err := s.parseRing(body)
		if err != nil {
			return err
		}
		s.rings = append(s.rings, ring)
	}
	if text != "" {
		return errSyntax
	}
	if s.space == sphere {
		if err := s.unwrap(); err != nil {
			return err
		}
	}
	s.measure()
	return s.validate()
}

func (s *Shape) parseRing(text string) (ring []point, err error) {
	for word := range strings.SplitSeq(text, ",") {
		p, err := s.parsePoint(word)
		if err != nil {
			return nil, err
		}
		if s.points++; s.points > MaxPoints {
			return nil, errTooLarge
		}
		ring = append(ring, p)
	}
	if ring = slices.Compact(append(ring, ring[0])); len(ring) < 4 {
		return nil, errInvalid
	}
	return slices.Clone(ring), nil
}

// unwrap adds whole turns to longitudes, so that no edge jumps at the antimeridian.
func (s *Shape) unwrap() error {
	const pole = 1e12
	west := math.Inf(1)
	for n, ring := range s.rings {
		if n > 0 && ring[0].x < west {
			ring[0].x += Turn
		} else if n > 0 && ring[0].x >= west+Turn {
			ring[0].x -= Turn
		}
		for i := 1; i < len(ring); i++ {
			step := ring[i].x - ring[i-1].x
			ring[i].x -= Turn * math.Round(step/Turn)
			if west = min(west, ring[i].x); math.Abs(ring[i].x-ring[i-1].x) == Turn/2 || math.Abs(ring[i].y) > pole {
				return errPole
			}
		}
		if ring[0] != ring[len(ring)-1] {
			return errPole
		}
	}
	if west < -Turn/2 {
		*s = *s.shifted(Turn)
	}
	return nil
}

// shifted returns a copy that is moved along X.
func (s *Shape) shifted(by float64) *Shape {
	moved := *s
	moved.West, moved.East, moved.inner.x, moved.rings = s.West+by, s.East+by, s.inner.x+by, nil
	for _, ring := range s.rings {
		ring = slices.Clone(ring)
		for i := range ring {
			ring[i].x += by
		}
		moved.rings = append(moved.rings, ring)
	}
	return &moved
}

// measure sets the bounds of a polygon.
func (s *Shape) measure() {
	s.West, s.East, s.south, s.north = math.Inf(1), math.Inf(-1), math.Inf(1), math.Inf(-1)
	for e := range s.edges {
		bulge := 1.0 // how far an arc can get toward a pole beyond its ends
		if s.space == sphere {
			bulge /= math.Cos((e.to.x - e.from.x) / 2 * radian)
		}
		s.West, s.East = min(s.West, e.from.x), max(s.East, e.from.x)
		s.south = min(s.south, e.from.y, e.from.y*bulge, e.to.y*bulge)
		s.north = max(s.north, e.from.y, e.from.y*bulge, e.to.y*bulge)
	}
}

// validate checks a polygon, and finds a point in its interior.
func (s *Shape) validate() error {
	edges := slices.Collect(s.edges)
	for i, e := range edges {
		for _, other := range edges[:i] {
			if e.overlapsInX(other) && s.crosses(e, other) {
				return errInvalid
			}
		}
	}
	outline := Shape{space: s.space, rings: s.rings[:1]}
	for _, hole := range s.rings[1:] {
		if slices.ContainsFunc(hole, func(p point) bool { return outline.locate(p) == outside }) {
			return errInvalid
		}
	}
	// Cut the polygon in the widest gap between its points. Its interior lies between the first two crossings.
	var xs, ys []float64
	for _, e := range edges {
		xs = append(xs, e.from.x)
	}
	slices.Sort(xs)
	for i, widest := 1, 0.0; i < len(xs); i++ {
		if gap := xs[i] - xs[i-1]; gap > widest {
			widest, s.inner.x = gap, xs[i-1]+gap/2
		}
	}
	for _, e := range edges {
		if e.straddles(s.inner.x) {
			ys = append(ys, s.heightAt(e, s.inner.x))
		}
	}
	slices.Sort(ys)
	for ; len(ys) >= 2; ys = ys[2:] {
		if s.inner.y = (ys[0] + ys[1]) / 2; s.locate(s.inner) == inside {
			return nil
		}
	}
	return errInvalid
}
