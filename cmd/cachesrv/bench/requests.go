// Batches and lists on a control connection, for the scenarios that need no generator.

package bench

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

func appendRequest(b []byte, words ...string) []byte {
	b = fmt.Appendf(b, "*%d\r\n", len(words))
	for _, w := range words {
		b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(w), w)
	}
	return b
}

// exchange sends n requests at once, and reads their replies.
func (k *control) exchange(ctx context.Context, batch string, n int) error {
	if err := k.send(batch); err != nil {
		return err
	}
	for range n {
		a, err := k.receive()
		if err != nil {
			return err
		}
		if a.kind == kindError {
			return errors.New(a.text)
		}
	}
	return ctx.Err()
}

// cpuSince is the server's CPU time in seconds since an earlier reading.
func (k *control) cpuSince(before time.Duration) float64 {
	if now := cpuOf(k.target.pid); before >= 0 && now >= 0 {
		return (now - before).Seconds()
	}
	return missing
}

// askList sends a request whose reply is an array, and returns the texts of its elements.
func (k *control) askList(name, request string) ([]string, error) {
	if err := k.send(request); err != nil {
		return nil, err
	}
	head, err := k.in.ReadString('\n')
	if err != nil {
		return nil, plainError(err)
	}
	n, err := strconv.Atoi(strings.Trim(head, "*\r\n"))
	if err != nil {
		return nil, fmt.Errorf("%s answered %q", name, strings.TrimSpace(head))
	}
	var list []string
	for range n {
		a, err := k.receive()
		if err != nil {
			return nil, err
		}
		list = append(list, a.text)
	}
	return list, nil
}
