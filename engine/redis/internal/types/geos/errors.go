// Error texts of the geo commands.

package geos

import (
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

var (
	errGeoUnit     error = command.ReplyError("ERR unsupported unit provided. please use M, KM, FT, MI")
	errGeoRadius   error = command.ReplyError("ERR need numeric radius")
	errGeoWidth    error = command.ReplyError("ERR need numeric width")
	errGeoHeight   error = command.ReplyError("ERR need numeric height")
	errGeoNegative error = command.ReplyError("ERR radius cannot be negative")
	errGeoVertices error = command.ReplyError("ERR invalid number of vertices")
	errGeoCorners  error = command.ReplyError("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices")
	errGeoBox      error = command.ReplyError("ERR height or width cannot be negative")
	errGeoCount    error = command.ReplyError("ERR COUNT must be > 0")
	errGeoMember   error = command.ReplyError("ERR could not decode requested zset member")
	errGeoAny      error = command.ReplyError("ERR the ANY argument requires COUNT argument")
	errGeoStore    error = command.ReplyError("ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
	errGeoStoring  error = command.ReplyError("ERR GEOSEARCHSTORE is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
)

func errGeoPair(lon, lat float64) error {
	var buf [2][]byte
	for i, f := range [...]float64{lon, lat} {
		if buf[i] = strconv.AppendFloat(nil, f, 'f', 6, 64); f-f != 0 { // C writes infinities in lower case
			buf[i] = []byte{'i', 'n', 'f'}
			if f < 0 {
				buf[i] = []byte{'-', 'i', 'n', 'f'}
			}
		}
	}
	return command.Errorf("ERR invalid longitude,latitude pair %s,%s", buf[0], buf[1])
}

func errGeoFrom(name []byte) error {
	return command.Errorf("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for %s", command.CString(name, len(name)))
}

func errGeoBy(name []byte) error {
	return command.Errorf("ERR exactly one of BYRADIUS and BYBOX can be specified for %s", command.CString(name, len(name)))
}
