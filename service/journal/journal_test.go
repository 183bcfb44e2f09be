package journal

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

type happened struct {
	Time time.Time
	Text string
}

func (h happened) When() time.Time { return h.Time }

func TestJournal(t *testing.T) {
	path, now := filepath.Join(t.TempDir(), "journal"), time.Now()
	j, err := Open[happened](path, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range []happened{{now.Add(-2 * time.Hour), "old"}, {now, "one"}, {now, "two"}} {
		if err := j.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	texts := func() (all string) {
		for _, e := range j.Those(func(*happened) bool { return true }) {
			all += e.Text + " "
		}
		return all
	}
	if got := texts(); got != "one two " {
		t.Errorf("while it is open: %s", got)
	}
	j.file.WriteString(`{"Time":"half`) // the process was killed
	j.Close()
	if j, err = Open[happened](path, time.Hour); err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	if err := j.Add(happened{now, "three"}); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(path)
	if got := texts(); got != "one two three " || strings.Count(string(text), "\n") != 3 {
		t.Errorf("opened again: %s\n%s", got, text)
	}
}

// TestYears: a journal that is never reopened stays bounded, and loses no unexpired entry.
func TestYears(t *testing.T) {
	path, now := filepath.Join(t.TempDir(), "journal"), time.Now()
	j, err := Open[happened](path, 10*time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	most := 0
	for n := range 200 {
		if err := j.Add(happened{now.Add(time.Duration(n) * time.Hour), strconv.Itoa(n)}); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		most = max(most, strings.Count(string(text), "\n"))
	}
	list := j.Those(func(*happened) bool { return true })
	if len(list) < 10 || list[0].Text != strconv.Itoa(200-len(list)) || list[len(list)-1].Text != "199" {
		t.Errorf("it has %v", list)
	}
	if most < 20 || most > 25 {
		t.Errorf("the file has had up to %d lines for 10 entries", most)
	}
}

// TestLongEntry: an entry of any length is read again, and does not hide those behind it.
func TestLongEntry(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	j, err := Open[happened](path, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{strings.Repeat("long", 1<<19), "next"} {
		if err := j.Add(happened{time.Now(), text}); err != nil {
			t.Fatal(err)
		}
	}
	j.Close()
	if j, err = Open[happened](path, time.Hour); err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	if list := j.Those(func(*happened) bool { return true }); len(list) != 2 || list[1].Text != "next" {
		t.Errorf("%d entries", len(list))
	}
}
