// Tests of the limits of marking.

package ft

import (
	"errors"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func TestMarkingIsLimited(t *testing.T) {
	def, _, err := parseDefinition(&arguments{rest: []string{"i", "SCHEMA", "t", "TEXT"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		room     int
		deadline time.Time
		text     string
		err      error
	}{
		{14, time.Time{}, "<b>tea</b> cup <b>tea</b>", nil},
		{13, time.Time{}, "", command.ErrReplyTooLong},
		{14, time.Unix(1, 0), "", errTimeout},
	} {
		q, m := &queryArguments{text: "tea", deadline: c.deadline}, &marking{}
		if err := q.compile(def); err != nil {
			t.Fatal(err)
		}
		m.parseHighlight(&arguments{})
		if got, err := m.apply(def, q, "t", "tea cup tea", c.room); got != c.text || !errors.Is(err, c.err) {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}
