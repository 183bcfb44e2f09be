// Reader: delivered logs, as the tools for CloudWatch Logs read them.

package logs

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// Reader reads files below Dir: a directory for each group, and in it a file for each stream.
type Reader struct {
	Dir    string
	Groups func() []string // returns all log groups
	ARN    func(group string) string
}

// Actions returns the handlers for Model.
func (r *Reader) Actions() api.Table {
	return api.Table{
		"DescribeLogGroups":  api.Handle(r.describeGroups),
		"DescribeLogStreams": api.Handle(r.describeStreams),
		"FilterLogEvents":    api.Handle(r.filter),
		"GetLogEvents":       api.Handle(r.get),
	}
}

const (
	maxEvents = 10_000 // per response
	longest   = 256 << 10
)

func (r *Reader) describeGroups(_ context.Context, in *DescribeLogGroupsInput) (*DescribeLogGroupsOutput, error) {
	out := &DescribeLogGroupsOutput{}
	for _, name := range r.Groups() {
		if strings.HasPrefix(name, in.Prefix) {
			out.Groups = append(out.Groups, Group{Name: name, ARN: r.ARN(name)})
		}
	}
	return out, nil
}

// streams returns the files of a group by stream name.
func (r *Reader) streams(name, identifier string) ([]string, string, error) {
	name = cmp.Or(name, identifier[strings.LastIndexByte(identifier, ':')+1:])
	dir := filepath.Join(r.Dir, filepath.Join("/", name)) // must not escape Dir
	var list []string
	err := filepath.WalkDir(filepath.Join(dir, "elasticache"), func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			list = append(list, path[len(dir)+1:])
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		if slices.Contains(r.Groups(), name) {
			return nil, dir, nil
		}
		return nil, "", notFound.New("The specified log group does not exist: %s", name)
	}
	return list, dir, err
}

func (r *Reader) describeStreams(_ context.Context, in *DescribeLogStreamsInput) (*DescribeLogStreamsOutput, error) {
	list, dir, err := r.streams(in.Group, in.GroupID)
	if err != nil {
		return nil, err
	}
	out := &DescribeLogStreamsOutput{}
	for _, name := range list {
		if !strings.HasPrefix(name, in.Prefix) {
			continue
		}
		s := Stream{Name: name}
		if err := eachEvent(dir, name, func(e *Event) bool {
			s.First, s.Last = cmp.Or(s.First, e.At), e.At
			s.Bytes += int64(len(e.Message)) + 1
			return true
		}); err != nil {
			return nil, err
		}
		out.Streams = append(out.Streams, s)
	}
	if in.OrderBy == "LastEventTime" {
		slices.SortStableFunc(out.Streams, func(a, b Stream) int { return cmp.Compare(a.Last, b.Last) })
	}
	if in.Descending != nil && *in.Descending {
		slices.Reverse(out.Streams)
	}
	return out, nil
}

// filter implements FilterLogEvents, which `aws logs tail` uses. A token has the time of the last returned event, and
// how many with that time were returned.
func (r *Reader) filter(_ context.Context, in *FilterLogEventsInput) (*FilterLogEventsOutput, error) {
	list, dir, err := r.streams(in.Group, in.GroupID)
	if err != nil {
		return nil, err
	}
	wanted, err := pattern(in.Pattern)
	if err != nil {
		return nil, err
	}
	moment, count, _ := strings.Cut(in.NextToken, "/")
	start, err := strconv.ParseInt(cmp.Or(moment, "0"), 10, 64)
	if err != nil {
		return nil, errToken
	}
	given, err := position(count, "")
	if err != nil {
		return nil, err
	}
	start, end := max(start, in.Start), given+limitOf(in.Limit)
	var found []Event
	for _, name := range list {
		if !strings.HasPrefix(name, in.Prefix) || len(in.Streams) > 0 && !slices.Contains(in.Streams, name) {
			continue
		}
		n := 0
		if err := eachEvent(dir, name, func(e *Event) bool {
			if within(e, start, in.End) && wanted(e.Message) {
				found = append(found, *e)
				n++
			}
			return n <= end
		}); err != nil {
			return nil, err
		}
		slices.SortStableFunc(found, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
		found = found[:min(end+1, len(found))] // one extra event shows that there is another page
	}
	out := &FilterLogEventsOutput{Events: found[min(given, len(found)):min(end, len(found))]}
	if len(found) > end {
		last := found[end-1].At
		same := end - slices.IndexFunc(found, func(e Event) bool { return e.At == last })
		out.NextToken = fmt.Sprintf("%d/%d", last, same)
	}
	return out, nil
}

// get reads one stream, from its end by default. A token has a position and a direction.
func (r *Reader) get(_ context.Context, in *GetLogEventsInput) (*GetLogEventsOutput, error) {
	list, dir, err := r.streams(in.Group, in.GroupID)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(list, in.Stream) {
		return nil, notFound.New("The specified log stream does not exist: %s", in.Stream)
	}
	limit, forward := limitOf(in.Limit), in.FromHead != nil && *in.FromHead
	at := math.MaxInt // the end
	if forward {
		at = 0
	}
	if in.NextToken != "" {
		if forward = strings.HasPrefix(in.NextToken, "f/"); !forward && !strings.HasPrefix(in.NextToken, "b/") {
			return nil, errToken
		}
		if at, err = position(in.NextToken, in.NextToken[:2]); err != nil {
			return nil, err
		}
	}
	first, last := at, at // the positions between which events are wanted
	if forward {
		last = at + limit
	} else {
		first = 0
	}
	var page []Event
	seen := 0
	if err := eachEvent(dir, in.Stream, func(e *Event) bool {
		if seen == last {
			return false
		}
		if !within(e, in.Start, in.End) {
			return true
		}
		if seen++; seen > first {
			page = append(page, *e)
		}
		if len(page) == 2*limit { // keep only the last ones: a log may be larger than memory
			page = page[:copy(page, page[limit:])]
		}
		return true
	}); err != nil {
		return nil, err
	}
	page = page[max(0, len(page)-limit):]
	return &GetLogEventsOutput{Events: page, Forward: "f/" + strconv.Itoa(seen), Backward: "b/" + strconv.Itoa(seen-len(page))}, nil
}

func limitOf(asked *int) int {
	if asked == nil || *asked < 1 {
		return maxEvents
	}
	return min(*asked, maxEvents)
}

var errToken = invalid.New("The specified nextToken is invalid.")

func position(token, prefix string) (int, error) {
	if token == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(strings.TrimPrefix(token, prefix), 10, 32)
	if err != nil || n < 0 {
		return 0, errToken
	}
	return int(n), nil
}

func within(e *Event, start, end int64) bool {
	if end == 0 {
		end = math.MaxInt64
	}
	return start <= e.At && e.At < end
}

// pattern reads a filter of words, "several words" and -words that must not be there.
func pattern(text string) (func(message string) bool, error) {
	if strings.ContainsAny(text[:min(1, len(text))], "{[%?") {
		return nil, invalid.New("Filter patterns support only plain terms, not %s", text)
	}
	type word struct {
		text string
		not  bool
	}
	var words []word
	for rest := strings.TrimSpace(text); rest != ""; rest = strings.TrimSpace(rest) {
		w := word{}
		if rest, w.not = strings.CutPrefix(rest, "-"); strings.HasPrefix(rest, `"`) {
			w.text, rest, _ = strings.Cut(rest[1:], `"`)
		} else {
			w.text, rest, _ = strings.Cut(rest, " ")
		}
		words = append(words, w)
	}
	return func(message string) bool {
		return !slices.ContainsFunc(words, func(w word) bool { return strings.Contains(message, w.text) == w.not })
	}, nil
}

// eachEvent reads a file until f stops it. It skips a partial last line.
func eachEvent(dir, name string, f func(e *Event) bool) error {
	file, err := os.Open(filepath.Join(dir, filepath.FromSlash(name)))
	if err != nil {
		return err
	}
	defer file.Close()
	in, at, last := bufio.NewReaderSize(file, longest), int64(0), int64(0)
	for {
		line, err := in.ReadSlice('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
		message := strings.TrimSuffix(string(line), "\n")
		last = cmp.Or(momentOf(message), last)
		if !f(&Event{ID: fmt.Sprintf("%s@%d", name, at), Stream: name, At: last, Came: last, Message: message}) {
			return nil
		}
		at += int64(len(line))
	}
}

// momentOf returns the time of a line in Unix ms, or 0.
func momentOf(line string) int64 {
	if strings.HasPrefix(line, "{") {
		var told struct {
			Timestamp int64
			Time      string
		}
		if json.Unmarshal([]byte(line), &told) != nil {
			return 0
		}
		if told.Timestamp > 0 {
			return told.Timestamp * 1000
		}
		return parseTheirs(told.Time)
	}
	if _, rest, _ := strings.Cut(line, " "); len(rest) > len(theirTime) {
		if at := parseTheirs(rest[:len(theirTime)]); at > 0 {
			return at
		}
	}
	if fields := strings.SplitN(line, ",", 4); len(fields) == 4 {
		seconds, _ := strconv.ParseInt(fields[2], 10, 40)
		return seconds * 1000
	}
	return 0
}

func parseTheirs(text string) int64 {
	at, err := time.Parse(theirTime, text)
	if err != nil {
		return 0
	}
	return at.UnixMilli()
}
