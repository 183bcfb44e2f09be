// backup create: from a running server, or from a data directory that nobody uses.

package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine/redis/backup"
)

// createFlags are those of backup create.
type createFlags struct {
	*backupFlags
	addr, socket, user, password string
	secure                       secureFlags
	dir, partSize, keep          string
	layout                       backup.Layout
	resume, unchecked            bool
}

func backupCreate() *cobra.Command {
	c := &cobra.Command{
		Use:   "create",
		Short: "Back up a running server, or a data directory",
		Long: `Back up a running server. It sends a point-in-time snapshot while it keeps serving, as for redis-cli --rdb, so any Redis
server works. The snapshot is fully validated before it is uploaded to the target. With --dir, the files of a data
directory that no server is using are copied unchanged.

Use --resume to continue a failed transfer: the snapshot stays in the spool directory until the upload completes.`,
		Args: noArguments,
	}
	f := &createFlags{backupFlags: addBackupFlags(c), layout: backup.Layout{LogDir: "appendonlydir", Log: "appendonly.aof", Snapshot: "dump.rdb", Lock: backup.LogLock}}
	f.addTransferFlags(c)
	flags := c.Flags()
	flags.StringVar(&f.addr, "addr", "127.0.0.1:6379", "address of the server: host:port, or redis://user:password@host:port (rediss:// for TLS)")
	flags.StringVar(&f.socket, "socket", "", "unix socket of the server, instead of an address")
	flags.StringVar(&f.user, "user", "", "user name for authentication")
	flags.StringVar(&f.password, "password", "", "password; prefer the REDISCLI_AUTH environment variable")
	f.secure.add(flags)
	flags.StringVar(&f.dir, "dir", "", "data directory to back up, instead of a server")
	flags.StringVar(&f.layout.LogDir, "appenddirname", f.layout.LogDir, "directory of the append-only file in --dir")
	flags.StringVar(&f.layout.Log, "appendfilename", f.layout.Log, "name of the append-only file")
	flags.StringVar(&f.layout.Snapshot, "dbfilename", f.layout.Snapshot, "name of the snapshot in --dir")
	flags.StringVar(&f.partSize, "part-size", "32mb", "size of each uploaded part")
	flags.StringVar(&f.keep, "keep", "", "afterwards delete older backups, keeping a count (7), an age (30d), or both (\"7 30d\")")
	flags.BoolVar(&f.resume, "resume", false, "resume a failed transfer")
	flags.BoolVar(&f.unchecked, "no-check", false, "upload the snapshot without validating it")
	f.key = addKeyFlags(c, "encryption-", "the encryption key")
	c.MarkFlagsMutuallyExclusive("dir", "socket", "resume")
	c.RunE = func(c *cobra.Command, _ []string) error { return f.run(c) }
	return c
}

func (f *createFlags) run(c *cobra.Command) error {
	store, err := f.store()
	if err != nil {
		return err
	}
	keep, err := config.ParseKeep(f.keep)
	if err != nil {
		return fmt.Errorf("--keep=%s: %w", f.keep, err)
	}
	bar := newProgress(c.ErrOrStderr())
	meter, err := f.meter(bar)
	if err != nil {
		return err
	}
	ctx, cancel := untilSignal()
	defer cancel()
	d, lock, err := f.draft(ctx, store, meter, bar)
	if lock != nil {
		defer lock.Close()
	}
	bar.end()
	if err != nil {
		return err
	}
	bar.begin("sending")
	sent, err := d.Upload(ctx, store, meter)
	bar.end()
	if err != nil {
		return fmt.Errorf("%w\nNothing is lost: run again with --resume and the same --target to continue the transfer", err)
	}
	m := d.Manifest
	fmt.Fprintf(c.OutOrStdout(), "%s in %s: %s, %s keys, %s sent\n", m.ID, store, sizeText(m.Size), keysText(m.Keys), sizeText(sent))
	if err := d.Discard(); err != nil {
		return err
	}
	gone, err := backup.Prune(ctx, store, keep, time.Now())
	for _, id := range gone {
		fmt.Fprintf(c.OutOrStdout(), "%s is removed\n", id)
	}
	return err
}

// draft makes the backup on this machine, or takes up the one that was not sent in full.
func (f *createFlags) draft(ctx context.Context, store backup.Store, meter *backup.Meter, bar *progress) (*backup.Draft, io.Closer, error) {
	partSize, ok := config.ParseMemory(f.partSize)
	if !ok || partSize < 4096 || partSize > 4<<30 {
		return nil, nil, fmt.Errorf("--part-size=%s: must be from 4kb to 4gb", f.partSize)
	}
	spool := &backup.Spool{Dir: f.spoolDir(), Files: vfs.OS}
	if f.resume {
		d, err := spool.Open(store.String())
		if err == nil && d == nil {
			err = fmt.Errorf("%s holds no transfer to %s that can be resumed", spool.Dir, store)
		}
		return d, nil, err
	}
	if err := spool.Sweep(ctx, time.Now(), 7*24*time.Hour); err != nil {
		return nil, nil, err
	}
	m := backup.Manifest{ID: backup.NewID(time.Now()), Created: time.Now().UTC().Truncate(time.Second), Tool: "cachesrv " + config.Version}
	if f.dir != "" {
		var err error
		if spool.Files, err = f.key.files(f.dir); err != nil {
			return nil, nil, err
		}
		m.Source, _ = filepath.Abs(f.dir)
		bar.begin("reading " + f.dir)
		return spool.FromDirectory(m, f.dir, f.layout, partSize, store.String())
	}
	files, err := f.key.files(spool.Dir)
	if err != nil {
		return nil, nil, err
	}
	spool.Files = files
	server, err := f.server()
	if err != nil {
		return nil, nil, err
	}
	m.Source = server.Address
	bar.begin("receiving")
	d, err := spool.Fill(&m, partSize, !f.unchecked, store.String(), func(w io.Writer) error {
		pulled, err := backup.Pull(ctx, server, w, meter)
		m.Server = pulled.Version
		return err
	})
	return d, nil, err
}

func (f *createFlags) server() (backup.Server, error) {
	if err := f.expandURL(); err != nil {
		return backup.Server{}, err
	}
	s := backup.Server{Network: "tcp", Address: withPort(f.addr), User: f.user, Password: f.password}
	if f.socket != "" {
		s.Network, s.Address = "unix", f.socket
	}
	if s.Password == "" {
		s.Password = os.Getenv("REDISCLI_AUTH")
	}
	var err error
	s.TLS, err = f.secure.config(f.addr)
	return s, err
}

// expandURL turns a URL in --addr into the flags that it stands for; flags that were given take precedence. A database
// number is accepted and has no effect, since a backup has all databases.
func (f *createFlags) expandURL() error {
	text := f.addr
	if !strings.Contains(text, "://") {
		if !strings.Contains(text, "@") {
			return nil
		}
		text = "redis://" + text
	}
	u, err := url.Parse(text) // its error quotes the password
	if err != nil || u.Hostname() == "" || u.RawQuery != "" || u.Fragment != "" || strings.Trim(u.Path, "/0123456789") != "" ||
		!slices.Contains([]string{"redis", "rediss", "valkey", "valkeys"}, u.Scheme) {
		return fmt.Errorf("--addr=%s: want host:port or redis://user:password@host:port, with special characters percent-encoded", config.RedactURL(text))
	}
	user := u.User.Username()
	password, hasUser := u.User.Password()
	if !hasUser { // as in redis-cli, a single word is the password
		user, password = "", user
	}
	f.addr, f.user, f.password = u.Host, cmp.Or(f.user, user), cmp.Or(f.password, password)
	f.secure.on = f.secure.on || u.Scheme == "rediss" || u.Scheme == "valkeys"
	return nil
}

// hostOf is the name that the server's certificate must have.
func hostOf(addr string) string {
	if host, _, err := net.SplitHostPort(addr); err == nil {
		return host
	}
	return addr
}

// withPort adds redis's port to an address that names none.
func withPort(addr string) string {
	if _, _, err := net.SplitHostPort(addr); err == nil {
		return addr
	}
	return net.JoinHostPort(strings.Trim(addr, "[]"), "6379")
}
