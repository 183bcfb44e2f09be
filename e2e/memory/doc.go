// Package memory measures the peak resident memory of real servers that are nearly full: during saves, rewrites, full
// syncs, slot migrations, loading and costly commands. The tests run on Linux, where /proc reports the peak.
package memory
