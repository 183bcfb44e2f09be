// Points on the earth, kept as sorted sets: adding them and reading them one by one.

package geos

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/geo"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/zsets"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func geoCommands() []*command.Row {
	const group, since = "geo", "3.2.0"
	return []*command.Row{
		{Name: "geoadd", Arity: -5, Flags: command.Write | command.DenyOOM, Cats: command.CatGeo, Keys: command.OneKey(command.RW | command.Updates), Run: cmdGEOADD,
			Group: group, Since: since, Cost: "O(log N) for each member, N being the number of members", Past: []command.Change{{Version: "6.2.0", What: "`CH`, `NX` and `XX`."}},
			Syntax: `key:key0 [condition:<NX | XX>]^6.2.0 [change=CH]^6.2.0 longitude_latitude_member:{longitude:double latitude:double member}...`,
			Sum:    "Adds members with their positions, or moves them."},
		{Name: "geodist", Arity: -4, Flags: command.ReadOnly, Cats: command.CatGeo, Keys: command.OneKey(command.RO | command.Reads), Run: cmdGEODIST,
			Group: group, Since: since, Syntax: "key:key0 member1 member2 [unit:<M | KM | FT | MI>]", Cost: "O(1)", Sum: "Returns the distance between two members."},
		{Name: "geohash", Arity: -2, Flags: command.ReadOnly, Cats: command.CatGeo, Keys: command.OneKey(command.RO | command.Reads), Run: cmdGEOHASH,
			Group: group, Since: since, Syntax: "key:key0 member...", Cost: "O(N), N being the number of members asked for", Sum: "Returns members' positions as geohash strings."},
		{Name: "geopos", Arity: -2, Flags: command.ReadOnly, Cats: command.CatGeo, Keys: command.OneKey(command.RO | command.Reads), Run: cmdGEOPOS,
			Group: group, Since: since, Syntax: "key:key0 member...", Cost: "O(N), N being the number of members asked for", Sum: "Reads members' positions."},
	}
}

// point reads a longitude and a latitude.
func point(args [][]byte) (p geo.Point, err error) {
	if p.Lon, err = command.Float(&args[0], command.ErrNotFloat); err != nil {
		return p, err
	}
	if p.Lat, err = command.Float(&args[1], command.ErrNotFloat); err != nil {
		return p, err
	}
	if !p.Valid() {
		return p, errGeoPair(p.Lon, p.Lat)
	}
	return p, nil
}

// unit reads a unit of length, as so many meters.
func unit(b []byte) (float64, error) {
	switch {
	case command.EqualFold(b, "m"):
		return 1, nil
	case command.EqualFold(b, "km"):
		return 1000, nil
	case command.EqualFold(b, "ft"):
		return 0.3048, nil
	case command.EqualFold(b, "mi"):
		return 1609.34, nil
	}
	return 0, errGeoUnit
}

// placeOf finds a member's position.
func placeOf(z *value.SortedSet, member []byte) (geo.Point, bool) {
	score, ok := z.Score(member)
	if !ok {
		return geo.Point{}, false
	}
	return geo.FromScore(score), true
}

// distance replies with a distance: always four digits behind the point, and always as a string.
func distance(c *command.Context, d float64) {
	var buf [40]byte
	c.Bulk(appendDistance(buf[:0], d))
}

// appendDistance rounds to the nearest, a half to the even one.
func appendDistance(b []byte, d float64) []byte {
	n := int64(math.MinInt64) // what the original makes of that which is not a number
	if d = math.RoundToEven(d * 10000); d < 1<<63 {
		n = int64(d)
	}
	return command.AppendFixed(b, n, 4)
}

// position replies with a point.
func position(c *command.Context, p geo.Point) {
	c.Array(2)
	human(c, p.Lon)
	human(c, p.Lat)
}

// human replies with a number for people.
func human(c *command.Context, f float64) {
	if c.V3 {
		c.W.Out = append(command.AppendHuman(append(c.W.Out, ','), f), '\r', '\n')
		return
	}
	var buf [40]byte
	c.Bulk(command.AppendHuman(buf[:0], f))
}

// GEOADD key [NX|XX] [CH] longitude latitude member [longitude latitude member …]
func cmdGEOADD(c *command.Context) error {
	var how value.Change
	countChanged := false
	s := command.Scanner{Args: c.Args[2:]}
	for options := true; options; {
		switch {
		case s.Word("nx"):
			how |= value.IfNew
		case s.Word("xx"):
			how |= value.IfThere
		case s.Word("ch"):
			countChanged = true
		default:
			options = false
		}
	}
	if len(s.Args) == 0 || len(s.Args)%3 != 0 || how == value.IfNew|value.IfThere {
		return command.ErrSyntax
	}
	for i := 0; i < len(s.Args); i += 3 {
		if _, err := point(s.Args[i:]); err != nil {
			return err
		}
	}
	z, err := zsets.FindSorted(c, 0)
	if err != nil {
		return err
	}
	added, updated, err := 0, 0, nil
	if z.Ok() || how&value.IfThere == 0 {
		added, updated, err = zsets.PutScores(c, &z, how, givenPoint(s.Args), s.Args, 3, givenPoint)
	}
	return zsets.ScoresPut(c, added, updated, countChanged, err)
}

// givenPoint is the score of a point that was checked before.
func givenPoint(words [][]byte) float64 {
	p, _ := point(words)
	return p.Score()
}

// GEOPOS key [member …]
func cmdGEOPOS(c *command.Context) error {
	z, err := zsets.ReadSorted(c, 0)
	if err != nil {
		return err
	}
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		if p, ok := placeOf(&z, member); ok {
			position(c, p)
		} else {
			c.NullArray()
		}
	}
	return nil
}

// GEOHASH key [member …]
func cmdGEOHASH(c *command.Context) error {
	z, err := zsets.ReadSorted(c, 0)
	if err != nil {
		return err
	}
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		if score, ok := z.Score(member); ok {
			var buf [geo.TextLength]byte
			c.Bulk(geo.AppendText(buf[:0], score))
		} else {
			c.Null()
		}
	}
	return nil
}

// GEODIST key member1 member2 [M|KM|FT|MI]
func cmdGEODIST(c *command.Context) error {
	meters := 1.0
	if len(c.Args) == 5 {
		var err error
		if meters, err = unit(c.Args[4]); err != nil {
			return err
		}
	}
	if len(c.Args) > 5 {
		return command.ErrSyntax
	}
	z, err := zsets.ReadSorted(c, 0)
	if err != nil {
		return err
	}
	a, ok1 := placeOf(&z, c.Args[2])
	b, ok2 := placeOf(&z, c.Args[3])
	if ok1 && ok2 {
		distance(c, geo.Distance(a, b)/meters)
	} else {
		c.Null()
	}
	return nil
}
