// Reading the logs of slow and large commands, and finding the key of each entry.

package console

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

// logEntry is a logged command.
type logEntry struct {
	Time, Amount, Command, Client, Name string

	Key    string // its first key
	HasKey bool
	Whole  bool // the log has not shortened the key
	words  []string
}

// askLog queries one of commandLogs. A user's ACL may allow only SLOWLOG.
func (s *redisServer) askLog(log string, words ...string) (reply, error) {
	if log == "slow" {
		return s.do(append([]string{"SLOWLOG"}, words...)...)
	}
	return s.do(append(append([]string{"COMMANDLOG"}, words...), log)...)
}

func (s *redisServer) forget(log string) error {
	_, err := s.askLog(log, "RESET")
	return err
}

func (s *redisServer) noted(log string) (entries []logEntry, err error) {
	write := page.Micros
	if log != "slow" {
		write = page.Bytes
	}
	list, err := s.askLog(log, "GET", "128")
	if err != nil {
		return nil, err
	}
	for _, e := range list.List {
		if len(e.List) < 6 || len(e.List[3].List) == 0 {
			continue
		}
		at, _ := strconv.ParseInt(e.List[1].Text, 10, 64)
		amount, _ := strconv.ParseFloat(e.List[2].Text, 64)
		entry := logEntry{Time: time.Unix(at, 0).Format("Jan 2 15:04:05"), Amount: write(amount), Client: e.List[4].Text, Name: e.List[5].Text}
		var shown []string
		for _, w := range e.List[3].List {
			entry.words, shown = append(entry.words, w.Text), append(shown, quote(w.Text))
		}
		entry.Command = short(strings.Join(shown, " "))
		entries = append(entries, entry)
	}
	return entries, s.findKeys(entries)
}

// findKeys asks the server where the keys of the commands are. It needs few requests, because they may be logged too.
// The keys stay unknown if the user's ACL denies COMMAND.
func (s *redisServer) findKeys(entries []logEntry) error {
	if len(entries) == 0 {
		return nil
	}
	request := []string{"COMMAND", "INFO"}
	for _, e := range entries {
		if name := strings.ToLower(e.words[0]); !slices.Contains(request[2:], name) {
			request = append(request, name)
		}
	}
	infos, err := s.all([][]string{request})
	if err != nil {
		return err
	}
	first := keyPositions(infos[0].List)
	var movable []*logEntry
	var requests [][]string
	for i := range entries {
		e := &entries[i]
		name := strings.ToLower(e.words[0])
		at := first[name]
		if at == 0 && len(e.words) > 1 {
			at = first[name+"|"+strings.ToLower(e.words[1])]
		}
		if at == movableKeys {
			movable, requests = append(movable, e), append(requests, append([]string{"COMMAND", "GETKEYS"}, e.words...))
		} else if 0 < at && at < len(e.words) {
			e.setKey(e.words[at])
		}
	}
	keys, err := s.all(requests)
	for i, found := range keys {
		if len(found.List) > 0 {
			movable[i].setKey(found.List[0].Text)
		}
	}
	return err
}

// movableKeys is the position of a key that depends on the other arguments.
const movableKeys = -1

// keyPositions returns the position of the first key of each command and subcommand in a reply to COMMAND INFO.
func keyPositions(infos []reply) map[string]int {
	first := map[string]int{}
	for len(infos) > 0 {
		info := infos[0].List
		if infos = infos[1:]; len(info) < 10 {
			continue
		}
		at, _ := strconv.Atoi(info[3].Text)
		if at == 0 && slices.ContainsFunc(info[2].List, func(flag reply) bool { return flag.Text == "movablekeys" }) {
			at = movableKeys
		}
		first[info[0].Text], infos = at, append(infos, info[9].List...)
	}
	return first
}

var shortened = regexp.MustCompile(`\.\.\. \(\d+ more bytes\)$`)

func (e *logEntry) setKey(word string) {
	if !strings.HasPrefix(word, "... (") { // which stands for omitted arguments
		e.Key, e.HasKey, e.Whole = word, true, !shortened.MatchString(word)
	}
}
