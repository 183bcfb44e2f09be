// A store that is a bucket, or a part of one, of an S3-compatible service.

package backup

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/cachesrv/cachesrv/engine/certs"
)

type s3Store struct {
	client         atomic.Pointer[regional]
	bucket, prefix string // prefix is empty or ends with a slash
	tries          int    // of a download that breaks off, without a byte in between
	nobody         bool   // there are no credentials

	in func(region string) (*regional, error)
}

// regional is a client for one region; "": the library finds it.
type regional struct {
	*minio.Client
	region string
}

const (
	amazon = "s3.amazonaws.com"
	tries  = 10
)

// openS3 does not speak to the service yet.
func openS3(place string, a Account) (Store, error) {
	bucket, prefix, _ := strings.Cut(place, "/")
	if bucket == "" {
		return nil, fmt.Errorf("s3://%s: no bucket: %w", place, ErrTarget)
	}
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		prefix += "/"
	}
	host, secure := a.Endpoint, true
	if h, plain := strings.CutPrefix(host, "http://"); plain {
		host, secure = h, false
	}
	host = strings.TrimRight(strings.TrimPrefix(host, "https://"), "/")
	if host == "" {
		host = amazon
	}
	transport, err := minio.DefaultTransport(secure)
	if err != nil {
		return nil, err
	}
	if a.CAFile != "" {
		if err := trust(transport, a.CAFile); err != nil {
			return nil, err
		}
	}
	from, err := a.provider(&http.Client{Transport: transport})
	if err != nil {
		return nil, err
	}
	s := &s3Store{bucket: bucket, prefix: prefix, tries: a.Tries, nobody: from == nil}
	if s.tries == 0 {
		s.tries = tries
	}
	who := credentials.NewStaticV4("", "", "")
	if from != nil {
		who = credentials.New(from)
	}
	s.in = func(region string) (*regional, error) {
		c, err := minio.New(host, &minio.Options{Creds: who, Secure: secure, Region: region, Transport: transport, MaxRetries: a.Tries})
		return &regional{c, region}, err
	}
	client, err := s.in(a.Region)
	if err != nil {
		return nil, fmt.Errorf("s3 endpoint %q: %w", a.Endpoint, err)
	}
	s.client.Store(client)
	return s, nil
}

func trust(t *http.Transport, file string) error {
	pool, err := certs.Authorities(file)
	if err != nil {
		return err
	}
	if t.TLSClientConfig == nil {
		t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	t.TLSClientConfig.RootCAs = pool
	return nil
}

func (s *s3Store) String() string { return "s3://" + s.bucket + "/" + s.prefix }

// told names the object, and makes a missing one fs.ErrNotExist.
func (s *s3Store) told(ctx context.Context, name string, err error) error {
	if err == nil {
		return nil
	}
	if cause := context.Cause(ctx); cause != nil {
		err = cause
	} else if code := minio.ToErrorResponse(err).Code; code == minio.NoSuchKey {
		err = fs.ErrNotExist
	} else if code == minio.AccessDenied && s.nobody {
		err = fmt.Errorf("%w (no credentials found: no access keys, web identity token or profile)", err)
	}
	return fmt.Errorf("s3://%s/%s%s: %w", s.bucket, s.prefix, name, err)
}

// ask makes a request, and once more where the bucket is if the service says that it lies in another region than was thought.
func (s *s3Store) ask(request func(c *minio.Client) error) error {
	here := s.client.Load()
	err := request(here.Client)
	if err == nil {
		return nil
	}
	region := minio.ToErrorResponse(err).Region
	if region == "" || region == here.region {
		return err
	}
	there, wrong := s.in(region)
	if wrong != nil {
		return err
	}
	s.client.Store(there)
	return request(there.Client)
}

// mostAtOnce is what S3 takes in one request.
const mostAtOnce = 5 << 30

// Put sends an object in one request, or in parts if that is too much: the service shows it once it is whole. The library reads r twice, first for a checksum; what counts as moved is what it sends.
func (s *s3Store) Put(ctx context.Context, name string, r io.ReadSeeker, size int64) error {
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", DisableMultipart: size <= mostAtOnce, SendContentMd5: true}
	if m, is := r.(*metered); is {
		if below, seeks := m.r.(io.ReadSeeker); seeks {
			r, options.Progress = below, sending{m}
		}
	}
	return s.told(ctx, name, s.ask(func(c *minio.Client) error {
		if _, err := r.Seek(0, io.SeekStart); err != nil {
			return err
		}
		_, err := c.PutObject(ctx, s.bucket, s.prefix+name, r, size, options)
		return err
	}))
}

// Get gives a reader that goes on where a connection broke off.
func (s *s3Store) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	r := &s3Reader{ctx: ctx, store: s, name: name}
	if err := r.open(); err != nil {
		return nil, s.told(ctx, name, err)
	}
	return r, nil
}

func (s *s3Store) List(ctx context.Context, prefix string) (found []Object, err error) {
	err = s.ask(func(c *minio.Client) error {
		found = nil
		for o := range c.ListObjects(ctx, s.bucket, minio.ListObjectsOptions{Prefix: s.prefix + prefix, Recursive: true}) {
			if o.Err != nil {
				return o.Err
			}
			found = append(found, Object{strings.TrimPrefix(o.Key, s.prefix), o.Size, o.LastModified})
		}
		return context.Cause(ctx)
	})
	if err != nil {
		return nil, s.told(ctx, prefix, err)
	}
	return found, nil
}

func (s *s3Store) Remove(ctx context.Context, name string) error {
	return s.told(ctx, name, s.ask(func(c *minio.Client) error {
		return c.RemoveObject(ctx, s.bucket, s.prefix+name, minio.RemoveObjectOptions{})
	}))
}
