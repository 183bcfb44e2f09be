// stats top and stats advise: big keys, hot keys and hit ratio prediction.

package memcached

import (
	"slices"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/insight"
)

// cmdStatsTop names keys, so it is refused where listing them is.
func cmdStatsTop(x *call) string {
	if x.e.set.noDump {
		return replyNoDump
	}
	wanted, count := []insight.Section{insight.Prefixes, insight.BigKeys, insight.HotKeys}, 10
	words := x.args[2:]
	if len(words) > 0 {
		if i := slices.Index(insight.Sections[:insight.Types], string(words[0])); i > 0 {
			wanted, words = []insight.Section{insight.Section(i)}, words[1:]
		}
	}
	if len(words) > 0 {
		n, ok := parseU32(words[0])
		if !ok || n == 0 || len(words) > 1 {
			return replyBadFormat
		}
		count = int(min(n, 10_000))
	}
	n := 0
	for _, line := range x.e.insight.Top(x.tx, wanted, count, insight.Names{}) {
		section := insight.Sections[line.Section]
		if line.About {
			x.stat(section, line.Figures)
			n = 0
			continue
		}
		n++
		name := line.Name
		if !isPlain([]byte(name)) {
			name = string(appendEscaped(nil, []byte(name))) // keys in base64 and of the binary protocol may hold anything
		}
		x.stat(section+":"+strconv.Itoa(n), line.Figures+name)
	}
	if about, quotas := x.e.quotas.Report(); len(quotas) > 0 && len(wanted) > 1 {
		x.stat("quotas", about)
		for i, line := range quotas {
			x.stat("quotas:"+strconv.Itoa(i+1), line)
		}
	}
	return replyEnd
}

// cmdStatsAdvise predicts the hit ratio for other memory limits and policies.
func cmdStatsAdvise(x *call) string {
	lines, n := x.e.insight.Advise(), 0
	for i, line := range lines {
		switch {
		case line.About && i == 0:
			x.stat("measured", line.Figures)
		case line.About:
			x.stat("advice", line.Figures)
		default:
			n++
			x.stat("advise:"+strconv.Itoa(n), line.Figures)
		}
	}
	return replyEnd
}
