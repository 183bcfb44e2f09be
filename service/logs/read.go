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
	// Details, if set, adds what is stored about a group to its description.
	Details func(g *Group)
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
		if strings.HasPrefix(name, in.Prefix) && strings.Contains(name, in.Pattern) {
			g := Group{Name: name, ARN: r.ARN(name), Class: "STANDARD"}
			if r.Details != nil {
				r.Details(&g)
			}
			out.Groups = append(out.Groups, g)
		}
	}
	return out, nil
}

// streams returns the files of a group by stream name.
func (r *Reader) streams(name, identifier string) ([]string, string, error) {
	name = cmp.Or(name, NameOf(identifier))
	dir := GroupDir(r.Dir, name)
	list, err := streamsIn(dir)
	if err == nil && len(list) == 0 && !slices.Contains(r.Groups(), name) {
		return nil, "", NotFound.New("The specified log group does not exist: %s", name)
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
	given, err := position(count)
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

// get reads one stream, from its end by default. A token has a direction and an offset in the stream.
func (r *Reader) get(_ context.Context, in *GetLogEventsInput) (*GetLogEventsOutput, error) {
	list, dir, err := r.streams(in.Group, in.GroupID)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(list, in.Stream) {
		return nil, NotFound.New("The specified log stream does not exist: %s", in.Stream)
	}
	limit, forward := limitOf(in.Limit), in.FromHead != nil && *in.FromHead
	at := int64(math.MaxInt64) // the end
	if forward {
		at = 0
	}
	if in.NextToken != "" {
		if forward = strings.HasPrefix(in.NextToken, "f/"); !forward && !strings.HasPrefix(in.NextToken, "b/") {
			return nil, errToken
		}
		if at, err = strconv.ParseInt(in.NextToken[2:], 10, 64); err != nil || at < 0 {
			return nil, errToken
		}
	}
	var page []Event
	var offsets []int64 // of the events in page
	end := int64(0)     // of the last event that has been read
	if err := scanEvents(dir, in.Stream, func(e *Event, from, to int64) bool {
		if forward && len(page) == limit || !forward && from >= at {
			return false
		}
		if end = to; within(e, in.Start, in.End) && (!forward || from >= at) {
			page, offsets = append(page, *e), append(offsets, from)
		}
		if len(page) == 2*limit { // keep only the last ones: a log may be larger than memory
			page, offsets = page[:copy(page, page[limit:])], offsets[:copy(offsets, offsets[limit:])]
		}
		return true
	}); err != nil {
		return nil, err
	}
	first, begin := max(0, len(page)-limit), min(at, end)
	if len(page) > 0 {
		begin = offsets[first]
	} else if in.NextToken != "" { // clients stop when they get their token back
		begin, end = at, at
	}
	return &GetLogEventsOutput{Events: page[first:], Forward: fmt.Sprint("f/", end), Backward: fmt.Sprint("b/", begin)}, nil
}

func limitOf(asked *int) int {
	if asked == nil || *asked < 1 {
		return maxEvents
	}
	return min(*asked, maxEvents)
}

var errToken = Invalid.New("The specified nextToken is invalid.")

func position(token string) (int, error) {
	if token == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(token, 10, 32)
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
		return nil, Invalid.New("Filter patterns support only plain terms, not %s", text)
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
	return scanEvents(dir, name, func(e *Event, _, _ int64) bool { return f(e) })
}

// scanEvents is eachEvent with the offsets at which each event begins and ends. They count expired events too.
func scanEvents(dir, name string, f func(e *Event, from, to int64) bool) error {
	file, err := os.Open(filepath.Join(dir, filepath.FromSlash(name)))
	if err != nil {
		return err
	}
	defer file.Close()
	in := bufio.NewReaderSize(file, longest)
	at, last := readExpired(in), int64(0)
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
		if !f(&Event{ID: fmt.Sprintf("%s@%d", name, at), Stream: name, At: last, Came: last, Message: message}, at, at+int64(len(line))) {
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
