// The key page of a time series.

package console

import (
	"strconv"
	"time"
)

const timeSeriesType = "TSDB-TYPE"

// readTimeSeries shows the settings, labels and rules of a series, and its newest samples.
func (s *redisServer) readTimeSeries(key string, it item) (item, error) {
	parts, err := s.all([][]string{{"TS.INFO", key}, {"TS.REVRANGE", key, "-", "+", "COUNT", strconv.Itoa(partsShown + 1)}})
	if err != nil {
		return it, err
	}
	for _, part := range parts {
		if err := errorOf(part); err != nil {
			return it, err
		}
	}
	it.Facts = [][2]string{{"Type", "Time series (" + it.Type + ")"}, {"Memory", it.Size}, {"Expires in", it.Expires}}
	for info := parts[0].List; len(info) >= 2; info = info[2:] {
		it.Facts = append(it.Facts, seriesFacts(info[0].Text, info[1])...)
	}
	samples := parts[1].List
	it.Parts.Columns, it.More = []string{"Time (UTC)", "#Timestamp", "#Value"}, len(samples) > partsShown
	for _, x := range samples[:min(len(samples), partsShown)] {
		if len(x.List) == 2 {
			ms, _ := strconv.ParseInt(x.List[0].Text, 10, 64)
			it.Parts.add(time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000"), x.List[0].Text, x.List[1].Text)
		}
	}
	return it, nil
}

// seriesFacts returns what the page shows of one field of TS.INFO.
func seriesFacts(field string, v reply) (facts [][2]string) {
	switch {
	case field == "totalSamples":
		return [][2]string{{"Samples", v.Text}}
	case field == "retentionTime" && v.Text != "0":
		return [][2]string{{"Retention", v.Text + " ms"}}
	case field == "sourceKey" && v.Text != "":
		return [][2]string{{"Compacted from", quote(short(v.Text))}}
	}
	for _, entry := range v.List[:min(len(v.List), partsShown)] {
		switch e := entry.List; {
		case field == "labels" && len(e) == 2:
			facts = append(facts, [2]string{"Label", quote(short(e[0].Text)) + " = " + quote(short(e[1].Text))})
		case field == "rules" && len(e) > 2:
			facts = append(facts, [2]string{"Rule", e[2].Text + " per " + e[1].Text + " ms into " + quote(short(e[0].Text))})
		}
	}
	return facts
}
