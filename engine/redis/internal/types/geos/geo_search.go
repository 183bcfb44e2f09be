// Searching for points on the earth: rows and arguments. What is found is the business of geo_hits.go.

package geos

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/geo"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/zsets"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func geoSearchCommands() []*command.Row {
	const (
		cost    = "O(N + M log M), N being the number of members in the cells around the shape and M of those in it"
		units   = "unit:<M | KM | FT | MI>"
		order   = "[order:<ASC | DESC>]"
		with    = "[WITHCOORD] [WITHDIST] [WITHHASH]"
		near    = "radius:double " + units + " " + with
		store   = ` ["STORE" key:key1] ["STOREDIST" key:key2]`
		anyNew  = ` [count:{"COUNT" count:int [ANY]^6.2.0}] ` + order
		anyOld  = ` [count:{"COUNT" count:int [ANY]}] ` + order
		shape   = `[from:<"FROMMEMBER" member | "FROMLONLAT" longitude_latitude:{longitude:double latitude:double}>] by:<circle:{"BYRADIUS" radius:double ` + units + `} | box:{"BYBOX" width:double height:double ` + units + `} | polygon:{"BYPOLYGON" num-vertices:int vertices:{longitude:double latitude:double}...}^9.0.0> ` + order + ` [count:{"COUNT" count:int [ANY]}] `
		around  = "Finds members within a distance from a point."
		aroundM = "Finds members within a distance from a member."
		byPoint = "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument"
		byBoth  = "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments"
	)
	polygonCame := command.Change{Version: "9.0.0", What: "`BYPOLYGON`, as in Valkey."}
	anyCame, upperCame := command.Change{Version: "6.2.0", What: "`ANY` for `COUNT`."}, command.Change{Version: "7.0.0", What: "Units in upper case."}
	row := func(name string, arity int, f command.Flags, keys []command.KeySpec, syntax string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: f, Cats: command.CatGeo, Keys: keys, Run: run, Group: "geo", Syntax: syntax, Cost: cost}
	}
	about := func(cmd *command.Row, since, sum string, gone command.Deprecation, past ...command.Change) *command.Row {
		cmd.Since, cmd.Sum, cmd.Gone, cmd.Past = since, sum, gone, past
		return cmd
	}
	source := command.OneKey(command.RO | command.Reads)
	return []*command.Row{
		about(row("geosearch", -7, command.ReadOnly, source, "key:key0 "+shape+with, cmdGEOSEARCH),
			"6.2.0", "Finds members within a circle, a box or a polygon.", command.Deprecation{}, upperCame, polygonCame),
		about(row("geosearchstore", -8, command.Write|command.DenyOOM, command.FromTo(command.OW|command.Updates, command.RO|command.Reads), "destination:key0 source:key1 "+shape+"[STOREDIST]", cmdGEOSEARCHSTORE),
			"6.2.0", "Stores the members within a circle, a box or a polygon as another sorted set.", command.Deprecation{}, upperCame, polygonCame),
		about(row("georadius", -6, command.Write|command.DenyOOM, storedBehind(6), "key:key0 longitude:double latitude:double "+near+anyNew+store, cmdGEORADIUS),
			"3.2.0", around, command.Deprecation{Since: "6.2.0", Instead: byPoint}, anyCame, upperCame),
		about(row("georadius_ro", -6, command.ReadOnly, source, "key:key0 longitude:double latitude:double "+near+anyNew, cmdGEORADIUS),
			"3.2.10", around, command.Deprecation{Since: "6.2.0", Instead: "`GEOSEARCH` with the `BYRADIUS` argument"}, anyCame),
		about(row("georadiusbymember", -5, command.Write|command.DenyOOM, storedBehind(5), "key:key0 member "+near+anyOld+store, cmdGEORADIUSBYMEMBER),
			"3.2.0", aroundM, command.Deprecation{Since: "6.2.0", Instead: byBoth}, upperCame),
		about(row("georadiusbymember_ro", -5, command.ReadOnly, source, "key:key0 member "+near+anyOld, cmdGEORADIUSBYMEMBER),
			"3.2.10", aroundM, command.Deprecation{Since: "6.2.0", Instead: "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments"}),
	}
}

// storedBehind is a source at 1 and destinations behind words from an argument on.
func storedBehind(first int) []command.KeySpec {
	return []command.KeySpec{{Access: command.RO | command.Reads, First: 1, Step: 1},
		destination("store", first), destination("storedist", first)}
}

// destination is the key after the last use of an option, since that is the one that is written.
func destination(option string, first int) command.KeySpec {
	return command.KeySpec{Access: command.OW | command.Updates, Keyword: option, First: first, Step: 1,
		Find: func(args [][]byte) (at, same int, bad bool) {
			for i := first; i+1 < len(args); i++ {
				if command.EqualFold(args[i], option) {
					at = i + 1
				}
				if command.EqualFold(args[i], "store") || command.EqualFold(args[i], "storedist") {
					i++ // a key may be named like an option
				}
			}
			return at, at, false
		}}
}

// geoOrder is how results are sorted.
type geoOrder uint8

const (
	asFound geoOrder = iota
	nearest
	farthest
)

// geoQuery is a search's arguments.
type geoQuery struct {
	c         *command.Context
	source    value.SortedSet
	searching bool // GEOSEARCH: the shape is among the options

	shape              geo.Shape
	placed, fromMember bool
	circle             bool
	polygon            geo.Polygon // its middle and the distances from it are those of shape, an endless circle

	order                         geoOrder
	count                         int64 // 0: all
	any                           bool  // the first ones that are found will do
	withCoord, withDist, withHash bool

	dest      []byte // nil: reply
	storeDist bool
}

// GEOSEARCH key FROMMEMBER member | FROMLONLAT longitude latitude BYRADIUS radius unit | BYBOX width height unit [ASC|DESC] [COUNT count [ANY]]
// [WITHCOORD] [WITHDIST] [WITHHASH]
// GEOSEARCH key BYPOLYGON num-vertices longitude latitude [longitude latitude …] [ASC|DESC] [COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH]
func cmdGEOSEARCH(c *command.Context) error {
	q := geoQuery{c: c, searching: true}
	if err := q.open(0); err != nil {
		return err
	}
	return q.run(c.Args[2:])
}

// GEOSEARCHSTORE destination source FROMMEMBER member | FROMLONLAT longitude latitude BYRADIUS radius unit | BYBOX width height unit [ASC|DESC]
// [COUNT count [ANY]] [STOREDIST]
// GEOSEARCHSTORE destination source BYPOLYGON num-vertices longitude latitude [longitude latitude …] [ASC|DESC] [COUNT count [ANY]] [STOREDIST]
func cmdGEOSEARCHSTORE(c *command.Context) error {
	q := geoQuery{c: c, searching: true, dest: c.Args[1]}
	if err := q.open(1); err != nil {
		return err
	}
	return q.run(c.Args[3:])
}

// GEORADIUS key longitude latitude radius unit [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC|DESC] [STORE key] [STOREDIST key]
func cmdGEORADIUS(c *command.Context) (err error) {
	q := geoQuery{c: c}
	if err = q.open(0); err != nil {
		return err
	}
	if q.shape.At, err = point(c.Args[2:]); err != nil {
		return err
	}
	if err = q.radius(c.Args[4:]); err != nil {
		return err
	}
	return q.run(c.Args[6:])
}

// GEORADIUSBYMEMBER key member radius unit [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC|DESC] [STORE key] [STOREDIST key]
func cmdGEORADIUSBYMEMBER(c *command.Context) error {
	q := geoQuery{c: c}
	if err := q.open(0); err != nil {
		return err
	}
	if q.source.Ok() { // without a set nobody looks at what is asked of it
		if err := q.member(c.Args[2]); err != nil {
			return err
		}
		if err := q.radius(c.Args[3:]); err != nil {
			return err
		}
	}
	return q.run(c.Args[5:])
}

func (q *geoQuery) open(key int) (err error) {
	q.source, err = zsets.ReadSorted(q.c, key)
	return err
}

// member takes the position of one as the middle.
func (q *geoQuery) member(name []byte) error {
	p, ok := placeOf(&q.source, name)
	if !ok {
		return errGeoMember
	}
	q.shape.At = p
	return nil
}

// radius reads a circle's radius and its unit.
func (q *geoQuery) radius(args [][]byte) (err error) {
	if q.shape.Radius, err = command.Float(&args[0], errGeoRadius); err != nil {
		return err
	}
	if q.shape.Radius < 0 {
		return errGeoNegative
	}
	q.shape.Unit, err = unit(args[1])
	return err
}

// box reads a box's sides and their unit.
func (q *geoQuery) box(args [][]byte) (err error) {
	if q.shape.Width, err = command.Float(&args[0], errGeoWidth); err != nil {
		return err
	}
	if q.shape.Height, err = command.Float(&args[1], errGeoHeight); err != nil {
		return err
	}
	if q.shape.Width < 0 || q.shape.Height < 0 {
		return errGeoBox
	}
	q.shape.Unit, err = unit(args[2])
	return err
}

// corners reads a polygon.
func (q *geoQuery) corners(s *command.Scanner) error {
	if len(s.Args) == 0 {
		return command.ErrSyntax
	}
	n, ok := resp.ParseInt(s.Args[0])
	switch s.Args = s.Args[1:]; {
	case !ok || n != int64(int32(n)):
		return errGeoVertices
	case n < 3 || n > int64(len(s.Args)/2):
		return errGeoCorners
	}
	q.polygon = make(geo.Polygon, n)
	for i := range q.polygon {
		var err error
		if q.polygon[i], err = point(s.Args[2*i:]); err != nil {
			return err
		}
	}
	s.Args = s.Args[2*n:]
	q.placed, q.shape = true, geo.Shape{At: q.polygon.Middle(), Radius: math.MaxFloat64, Unit: 1}
	return nil
}

// run reads the options and does the search.
func (q *geoQuery) run(options [][]byte) error {
	s := command.Scanner{Args: options}
	for s.More() {
		q.option(&s)
	}
	if s.Err != nil {
		return s.Err
	}
	if err := q.clash(); err != nil {
		return err
	}
	if q.count != 0 && q.order == asFound && !q.any {
		q.order = nearest
	}
	return q.answer()
}

func (q *geoQuery) option(s *command.Scanner) {
	store := !q.searching && q.c.Cmd.Flags&command.Write != 0
	switch {
	case s.Word("withdist"):
		q.withDist = true
	case s.Word("withhash"):
		q.withHash = true
	case s.Word("withcoord"):
		q.withCoord = true
	case s.Word("any"):
		q.any = true
	case s.Word("asc"):
		q.order = nearest
	case s.Word("desc"):
		q.order = farthest
	case q.searching && q.dest != nil && s.Word("storedist"):
		q.storeDist = true
	case q.searching && q.shaped(s):
	default:
		if v, ok := s.Option("count"); ok {
			if q.count = s.Integer(v, command.ErrNotInt); q.count <= 0 {
				s.Fail(errGeoCount)
			}
		} else if v, ok := s.Option("store"); ok && store {
			q.dest, q.storeDist = v, false
		} else if v, ok := s.Option("storedist"); ok && store {
			q.dest, q.storeDist = v, true
		} else {
			s.Fail(command.ErrSyntax)
		}
	}
}

// shaped takes the options that say where and how far.
func (q *geoQuery) shaped(s *command.Scanner) bool {
	n := len(s.Args)
	var err error
	switch {
	case n > 1 && (!q.placed || q.fromMember) && s.Word("frommember"):
		if q.placed, q.fromMember = true, true; q.source.Ok() {
			err = q.member(s.Args[0])
		}
		s.Args = s.Args[1:]
	case q.polygon != nil || n > 1 && !q.placed && !q.circle && !q.shape.Box && command.EqualFold(s.Args[0], "bypolygon"):
		if !s.Word("bypolygon") {
			return false
		}
		err = q.corners(s)
	case n > 2 && !q.fromMember && s.Word("fromlonlat"):
		q.placed = true
		q.shape.At, err = point(s.Args)
		s.Args = s.Args[2:]
	case n > 2 && !q.shape.Box && s.Word("byradius"):
		q.circle = true
		err = q.radius(s.Args)
		s.Args = s.Args[2:]
	case n > 3 && !q.circle && s.Word("bybox"):
		q.shape.Box = true
		err = q.box(s.Args)
		s.Args = s.Args[3:]
	default:
		return false
	}
	if err != nil {
		s.Fail(err)
	}
	return true
}

// clash finds what does not go together.
func (q *geoQuery) clash() error {
	switch {
	case q.dest != nil && (q.withDist || q.withHash || q.withCoord):
		if q.searching {
			return errGeoStoring
		}
		return errGeoStore
	case q.searching && !q.placed:
		return errGeoFrom(q.c.Args[0])
	case q.searching && !q.circle && !q.shape.Box && q.polygon == nil:
		return errGeoBy(q.c.Args[0])
	case q.any && q.count == 0:
		return errGeoAny
	}
	return nil
}
