// oomScore: the process's priority for the kernel's OOM killer (oom-score-adj).

package redis

import (
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// oomScore is the adjustment that the server has set in the kernel.
type oomScore struct {
	e    *Engine
	file string

	mu   sync.Mutex // guards the fields below; a leaf lock
	set  bool       // the server has changed the score
	base int        // the original score
}

func (o *oomScore) init(e *Engine) {
	o.e, o.file = e, "/proc/self/oom_score_adj"
	e.settings.Vet([]string{"oom-score-adj", "oom-score-adj-values"}, func(get func(name string) string) (func(), error) {
		mode, values := get("oom-score-adj"), get("oom-score-adj-values")
		if o.apply(mode, values) != nil {
			return nil, errOOMScore
		}
		o.follow() // another setting may still be rejected, which rolls this one back too
		return func() { _ = o.apply(mode, values) }, nil
	})
	o.follow()
}

var errOOMScore = command.ReplyError("Failed to set current oom_score_adj. Check server logs.")

// follow sets the score for the server's current role.
func (o *oomScore) follow() {
	_ = o.apply(o.e.settings.Get("oom-score-adj"), o.e.settings.Get("oom-score-adj-values")) // the error is already logged
}

func (o *oomScore) apply(mode, values string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if mode == "no" && !o.set {
		return nil
	}
	if !o.set {
		text, err := os.ReadFile(o.file)
		if err == nil {
			o.base, err = strconv.Atoi(strings.TrimSpace(string(text)))
		}
		if err != nil {
			o.e.log.Warn("Unable to read oom_score_adj", "error", err)
			return err
		}
	}
	score := o.base
	if mode != "no" {
		of := strings.Fields(values)[0]
		if o.e.repl.Replica.Following.Load() {
			of = strings.Fields(values)[1]
		}
		score, _ = strconv.Atoi(of)
		if mode != "absolute" {
			score += o.base
		}
	}
	if err := os.WriteFile(o.file, []byte(strconv.Itoa(min(max(score, -1000), 1000))), 0o644); err != nil {
		o.e.log.Warn("Unable to write oom_score_adj", "error", err)
		return err
	}
	o.set = mode != "no"
	return nil
}
