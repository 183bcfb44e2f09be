// The sub-command backup: backups are made, listed, verified, restored and removed.

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine/redis/backup"
)

// backupFlags are those that all commands about backups share.
type backupFlags struct {
	target, rate, spool string
	account             accountFlags
	stall               time.Duration
	key                 keyFlags
}

func backupCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "backup",
		Short: "Create, list, verify, restore and delete backups in a directory or an S3-compatible store",
		Long: `Create, list, verify, restore and delete backups. A target is a directory or s3://bucket/prefix. For S3, the variables
AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_REGION and AWS_ENDPOINT_URL apply unless flags override them.
Without access keys, a web identity (AWS_WEB_IDENTITY_TOKEN_FILE, AWS_ROLE_ARN) or the shared credentials file (AWS_PROFILE) is used.`,
		Example: `  cachesrv backup create --addr=127.0.0.1:6379 --target=/backups/cache
  cachesrv backup create --target=s3://backups/cache --s3-endpoint=https://minio.example:9000 --keep="7 30d"
  cachesrv backup list --target=/backups/cache
  cachesrv backup verify latest --target=/backups/cache
  cachesrv backup restore latest --target=/backups/cache --out=/var/lib/cachesrv`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.SuggestionsMinimumDistance = 2
	c.AddCommand(backupCreate(), backupList(), backupVerify(), backupRestore(), backupDelete())
	return c
}

func addBackupFlags(c *cobra.Command) *backupFlags {
	f := &backupFlags{}
	flags := c.Flags()
	flags.StringVar(&f.target, "target", os.Getenv("CACHESRV_BACKUP_TARGET"), "directory or s3://bucket/prefix (environment: CACHESRV_BACKUP_TARGET)")
	f.account.add(c)
	flags.BoolVar(&f.account.Instance, "s3-instance-role", false, "use the credentials of the instance or container role")
	return f
}

// accountFlags say how an S3-compatible service is reached.
type accountFlags struct {
	backup.Account
	secretFile string
}

func (f *accountFlags) add(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.Endpoint, "s3-endpoint", "", "host or URL of the S3-compatible service; http:// for one without TLS")
	flags.StringVar(&f.Region, "s3-region", "", "region of the S3-compatible service")
	flags.StringVar(&f.Key, "s3-access-key", "", "access key for the S3-compatible service")
	flags.StringVar(&f.secretFile, "s3-secret-file", "", "file that contains the secret access key")
	flags.StringVar(&f.CAFile, "s3-ca-file", "", "CA certificates for verifying the S3-compatible service")
}

// whole takes the rest from the file and the environment.
func (f *accountFlags) whole() (backup.Account, error) {
	if f.secretFile != "" {
		text, err := bom.ReadFile(f.secretFile)
		if err != nil {
			return backup.Account{}, fmt.Errorf("--s3-secret-file: %s: %w", f.secretFile, config.Cause(err))
		}
		f.Secret = strings.TrimSpace(string(text))
	}
	return backup.AccountFrom(f.Account, os.Getenv), nil
}

// addTransferFlags adds those of commands that move data.
func (f *backupFlags) addTransferFlags(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.rate, "rate", "", "maximum transfer rate in bytes per second (20mb)")
	flags.DurationVar(&f.stall, "stall", time.Minute, "abort if no data is transferred for this long; 0: never")
	flags.StringVar(&f.spool, "spool", "", "directory for data in transit; by default in the user's cache directory")
}

func (f *backupFlags) store() (backup.Store, error) {
	vfs.OnLack(func(l vfs.Lack) { fmt.Fprintln(os.Stderr, "warning:", l.Missing) })
	if f.target == "" {
		return nil, errors.New("--target is required: a directory or s3://bucket/prefix")
	}
	account, err := f.account.whole()
	if err != nil {
		return nil, err
	}
	return backup.OpenStore(f.target, account)
}

// meter makes a meter that reports to p, which may be nil.
func (f *backupFlags) meter(p *progress) (*backup.Meter, error) {
	m := &backup.Meter{Stall: f.stall}
	if p != nil {
		m.Report = p.at
	}
	if f.rate != "" {
		n, ok := config.ParseMemory(f.rate)
		if !ok || n <= 0 {
			return nil, fmt.Errorf("--rate=%s: must be a number of bytes such as 20mb", f.rate)
		}
		m.Rate = n
	}
	return m, nil
}

func (f *backupFlags) spoolDir() string {
	if f.spool != "" {
		return f.spool
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		dir = os.TempDir()
	}
	return filepath.Join(dir, "cachesrv", "backup")
}

// untilSignal ends with the first signal, so that what is on its way is cleaned up.
func untilSignal() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
}

// oneBackup is the argument of commands about one backup.
func oneBackup(c *cobra.Command, args []string) error {
	if len(args) != 1 {
		return fmt.Errorf("%s takes the name of one backup, or latest (see cachesrv backup list)", c.CommandPath())
	}
	return nil
}

func backupList() *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the backups of a target, oldest first", Args: noArguments}
	f := addBackupFlags(c)
	asJSON := c.Flags().Bool("json", false, "print manifests as JSON, without the files")
	c.RunE = func(c *cobra.Command, _ []string) error {
		store, err := f.store()
		if err != nil {
			return err
		}
		ctx, cancel := untilSignal()
		defer cancel()
		list, err := backup.List(ctx, store)
		if err != nil {
			return err
		}
		if *asJSON {
			return listJSON(c, list)
		}
		if len(list) == 0 {
			fmt.Fprintf(c.OutOrStdout(), "%s holds no backups\n", store)
			return nil
		}
		w := tabwriter.NewWriter(c.OutOrStdout(), 0, 8, 2, ' ', 0)
		fmt.Fprintln(w, "ID\tSIZE\tKEYS\tENCRYPTED\tSERVER\tSOURCE\tSTATE")
		for _, e := range list {
			m := e.Manifest
			switch {
			case e.Damaged != nil:
				fmt.Fprintf(w, "%s\t%s\t\t\t\t\tdamaged: %v\n", e.ID, sizeText(e.Size), e.Damaged)
			case m == nil:
				fmt.Fprintf(w, "%s\t%s\t\t\t\t\tunfinished\n", e.ID, sizeText(e.Size))
			default:
				fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\twhole\n", e.ID, sizeText(m.Size), keysText(m.Keys), yesNo(m.Encrypted), m.Server, m.Source)
			}
		}
		return w.Flush()
	}
	return c
}

func listJSON(c *cobra.Command, list []backup.Entry) error {
	enc := json.NewEncoder(c.OutOrStdout())
	for _, e := range list {
		m := backup.Manifest{ID: e.ID}
		if e.Manifest != nil {
			m = *e.Manifest
			m.Files = nil
		}
		row := struct {
			backup.Manifest
			Whole bool `json:"whole"`
		}{m, e.Manifest != nil}
		if err := enc.Encode(row); err != nil {
			return err
		}
	}
	return nil
}

func keysText(n *int64) string {
	if n == nil {
		return "-"
	}
	return fmt.Sprint(*n)
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func backupDelete() *cobra.Command {
	c := &cobra.Command{
		Use:   "delete ID...",
		Short: "Delete complete or incomplete backups",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("backup delete takes the names of backups (see cachesrv backup list)")
			}
			if slices.Contains(args, "latest") {
				return errors.New("backup delete does not take latest, since a newer backup may have appeared: name the backup (see cachesrv backup list)")
			}
			return nil
		},
	}
	f := addBackupFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		store, err := f.store()
		if err != nil {
			return err
		}
		ctx, cancel := untilSignal()
		defer cancel()
		for _, id := range args {
			if err := backup.Delete(ctx, store, id); err != nil {
				return fmt.Errorf("%s: %w", id, err)
			}
			fmt.Fprintf(c.OutOrStdout(), "%s is removed\n", id)
		}
		return nil
	}
	return c
}
