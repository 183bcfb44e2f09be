// migration: the talk with the server that keys move to.

package migrate

import (
	"bufio"
	"cmp"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// migration is a connection to another server. Requests are sent while they are made, replies read when all of them are out.
type migration struct {
	at      Target
	since   time.Time // of which nobody uses it
	conn    net.Conn
	timeout time.Duration // of every step that the network takes
	asking  bool          // between nodes of a cluster: the keys come before their slot
	to      *bufio.Writer
	from    *bufio.Reader
}

// dialMigration connects. The texts tell apart only what the original tells apart: a name that means no address, and all the rest.
func dialMigration(at Target, timeout time.Duration) (*migration, error) {
	n, _ := strconv.ParseUint(at.Port, 10, 16)
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(at.Host, strconv.FormatUint(n, 10)), timeout)
	var noAddress *net.DNSError
	switch {
	case errors.As(err, &noAddress):
		return nil, errMigrateDial
	case err != nil:
		return nil, errMigrateWrite
	}
	m := &migration{at: at, conn: conn, timeout: timeout}
	m.to, m.from = bufio.NewWriterSize(m, 64<<10), bufio.NewReader(conn)
	return m, nil
}

func (m *migration) close() { _ = m.conn.Close() }

// Write sends, with the time limit that begins anew with every step.
func (m *migration) Write(b []byte) (int, error) {
	if err := m.conn.SetWriteDeadline(time.Now().Add(m.timeout)); err != nil {
		return 0, err
	}
	return m.conn.Write(b)
}

// begin sends one request.
func (m *migration) begin(words ...[]byte) {
	m.to.Write(resp.AppendArray(m.to.AvailableBuffer(), len(words))) // a bufio.Writer keeps its error
	for _, w := range words {
		m.to.Write(resp.AppendBulk(m.to.AvailableBuffer(), w))
	}
}

// enter logs in, if there is a password, and chooses the database. Nothing is sent before both have worked: it would go into another database.
func (m *migration) enter(db int64) error {
	n := 1
	if m.at.login > 0 {
		words := [][]byte{[]byte("AUTH"), []byte(m.at.user), []byte(m.at.password)}
		m.begin(slices.Delete(words, 1, 3-m.at.login)...)
		n++
	}
	m.begin([]byte("SELECT"), strconv.AppendInt(nil, db, 10))
	list, err := m.refusals(n)
	if first := cmp.Or(list...); err == nil && first != "" {
		return targetError(first)
	}
	return err
}

func (m *migration) restore(name []byte, ttl int64, payload []byte, replace bool) {
	at, word := strconv.AppendInt(nil, ttl, 10), []byte("RESTORE")
	if m.asking {
		word = []byte("RESTORE-ASKING")
	}
	if replace {
		m.begin(word, name, at, payload, []byte("REPLACE"))
	} else {
		m.begin(word, name, at, payload)
	}
}

// refusals sends what was begun and reads so many replies: the text of each error, "" for each success. After an I/O
// error it returns those that came before it.
func (m *migration) refusals(n int) (list []string, err error) {
	if m.to.Flush() != nil {
		return nil, errMigrateWrite
	}
	for range n {
		line, err := m.answer()
		if err != nil {
			return list, errMigrateRead
		}
		refusal := ""
		if line[0] == '-' {
			refusal = cmp.Or(line[1:], "ERR")
		}
		list = append(list, refusal)
	}
	return list, nil
}

func targetError(refusal string) error {
	return command.ReplyError("ERR Target instance replied with error: " + refusal)
}

// answer reads one reply, which is a line of a bounded length.
func (m *migration) answer() (string, error) {
	if err := m.conn.SetReadDeadline(time.Now().Add(m.timeout)); err != nil {
		return "", err
	}
	line, err := m.from.ReadSlice('\n')
	if err != nil {
		return "", err
	}
	text := strings.TrimRight(string(line), "\r\n")
	if text == "" {
		return "", errMigrateRead
	}
	return text, nil
}

var (
	errMigrateKeys  error = command.ReplyError("ERR When using MIGRATE KEYS option, the key argument must be set to the empty string")
	errMigrateDial  error = command.ReplyError("IOERR error or timeout connecting to the client")
	errMigrateWrite error = command.ReplyError("IOERR error or timeout writing to target instance")
	errMigrateRead  error = command.ReplyError("IOERR error or timeout reading to target instance")
)
