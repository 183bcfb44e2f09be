//go:build linux

// Ordering binaries by the version and the commit time that Go records in them.

package machine

import (
	"cmp"
	"debug/buildinfo"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// build has zero values for what a binary does not record.
type build struct {
	tag       string // without the v, such as 1.2.0-rc.1
	committed time.Time
}

// pseudoVersion matches the version that Go gives a commit without a tag.
var pseudoVersion = regexp.MustCompile(`[-.]([0-9]{14})-[0-9a-f]{12}$`)

func readBuild(path string) build {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return build{}
	}
	return buildOf(info)
}

func buildOf(info *buildinfo.BuildInfo) (b build) {
	version, _, _ := strings.Cut(info.Main.Version, "+")
	if at := pseudoVersion.FindStringSubmatch(version); at != nil {
		b.committed, _ = time.Parse("20060102150405", at[1]) // zero if it is invalid
	} else if tag, is := strings.CutPrefix(version, "v"); is {
		b.tag = tag
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.time" {
			b.committed, _ = time.Parse(time.RFC3339, s.Value)
		}
	}
	return b
}

// olderThan reports whether b is known to precede other. Tags take priority, because a fix for an earlier release may
// be committed after a later release.
func (b build) olderThan(other build) bool {
	if b.tag != "" && other.tag != "" {
		return compareVersions(b.tag, other.tag) < 0
	}
	return !b.committed.IsZero() && b.committed.Before(other.committed)
}

// compareVersions orders semantic versions.
func compareVersions(a, b string) int {
	releaseA, preA, _ := strings.Cut(a, "-")
	releaseB, preB, _ := strings.Cut(b, "-")
	if order := compareIdentifiers(releaseA, releaseB); order != 0 {
		return order
	}
	if preA == "" || preB == "" { // a release follows its pre-releases
		return cmp.Compare(len(preB), len(preA))
	}
	return compareIdentifiers(preA, preB)
}

func compareIdentifiers(a, b string) int {
	return slices.CompareFunc(strings.Split(a, "."), strings.Split(b, "."), func(x, y string) int {
		m, errX := strconv.Atoi(x)
		n, errY := strconv.Atoi(y)
		if errX != nil || errY != nil {
			return strings.Compare(x, y)
		}
		return cmp.Compare(m, n)
	})
}
