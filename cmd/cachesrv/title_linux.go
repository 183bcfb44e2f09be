// The process title, which ps shows instead of the arguments: "redis-server *:6379".

package main

import (
	"bytes"
	"errors"
	"os"
	"strconv"
	"strings"
)

// The fields of /proc/self/stat, counted after the name, with the addresses of the arguments and the environment.
const (
	statArguments   = 48 - 3
	statEnvironment = 51 - 3 // its end
)

// retitle overwrites the kernel's view of the arguments. A longer title extends into the environment, of which the
// program has a copy.
func retitle(title string) error {
	stat, err := os.ReadFile("/proc/self/stat")
	if err != nil {
		return err
	}
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) <= statEnvironment {
		return errors.New("/proc/self/stat does not report the address of the arguments")
	}
	var at [statEnvironment - statArguments + 1]int64 // beginning and end of the arguments, then of the environment
	for i := range at {
		if at[i], err = strconv.ParseInt(fields[statArguments+i], 10, 64); err != nil {
			return err
		}
	}
	begin, end, last := at[0], at[1], at[3]
	title = title[:min(int64(len(title)), last-begin-1)]
	text := make([]byte, max(end-begin, int64(len(title))+1)) // clears the rest of the arguments
	copy(text, title)
	memory, err := os.OpenFile("/proc/self/mem", os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = memory.WriteAt(text, begin)
	return errors.Join(err, memory.Close())
}
