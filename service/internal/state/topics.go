//go:build linux

// Publishing alarms and events to topics. Package subscriber delivers the messages.

package state

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/subscriber"
)

// SubscribersFile is the operator's list of allowed endpoints, in the service's directory. It is read at each use.
const SubscribersFile = "subscribers"

func (s *State) AllowedSubscribers() (*subscriber.Allowed, error) {
	return subscriber.Read(filepath.Join(s.Options.Dir, SubscribersFile))
}

func (s *State) TopicARN(name string) string {
	return strings.Join([]string{"arn:aws:sns", s.Options.Region, Account, name}, ":")
}

// TopicOf finds a topic by its ARN, nil if there is none.
func (s *State) TopicOf(arn string) *records.Topic {
	name, is := strings.CutPrefix(arn, s.TopicARN(""))
	if !is {
		return nil
	}
	return s.Topics().Rows[name]
}

// HasTopic reports whether a topic exists.
func (s *State) HasTopic(arn string) bool {
	return s.TopicOf(arn) != nil
}

// Publish sends a message to all subscribers of a topic.
func (s *State) Publish(arn, subject, text string) error {
	_, err := s.PublishMessage(arn, subject, func(string) string { return text }, nil)
	return err
}

// PublishMessage is like Publish, with attributes and a text for each protocol.
func (s *State) PublishMessage(arn, subject string, textFor func(protocol string) string, attributes map[string]subscriber.Attribute) (id string, err error) {
	t := s.TopicOf(arn)
	if t == nil {
		return "", fmt.Errorf("topic %s not found", arn)
	}
	m := subscriber.Message{
		ID: api.NewID(), Topic: arn, Subject: subject, Attributes: attributes, At: time.Now(), Version: t.Signature, Leave: s.Options.URL + "/console/alarms",
	}
	for _, to := range t.Subscriptions {
		m.Text, m.Subscription, m.Raw = textFor(to.Protocol), arn+":"+to.ID, to.Raw
		err = errors.Join(err, s.sender.Send(to.Endpoint, m))
	}
	return m.ID, err
}

// notification is an event that is queued for the topic of its cache.
type notification struct{ topic, text string }

// notificationNames are ElastiCache's names for the events that it publishes. Other events appear only in
// DescribeEvents.
var notificationNames = []struct {
	text *regexp.Regexp
	name string
}{
	{regexp.MustCompile(`^Replication group .* created$`), "CreateReplicationGroupComplete"},
	{regexp.MustCompile(`^Cache cluster created$`), "CacheClusterProvisioningComplete"},
	{regexp.MustCompile(`^(Replication group .*|Cache cluster) deleted$`), "DeleteCacheClusterComplete"},
	{regexp.MustCompile(`^Failover from .* completed$`), "FailoverComplete"},
	{regexp.MustCompile(`^Recovering cache nodes`), "CacheNodeReplaceStarted"},
	{regexp.MustCompile(`^Finished recovery for cache nodes`), "CacheNodeReplaceComplete"},
	{regexp.MustCompile(`^Cache node .* restarted$`), "CacheNodesRebooted"},
	{regexp.MustCompile(`^Snapshot succeeded`), "SnapshotComplete"},
	{regexp.MustCompile(`^Snapshot .* failed`), "SnapshotFailed"},
	{regexp.MustCompile(`^Cannot start cache node`), "CacheClusterProvisioningFailed"},
	{regexp.MustCompile(`^Added cache node`), "AddCacheNodeComplete"},
	{regexp.MustCompile(`^Removed cache node`), "RemoveCacheNodeComplete"},
	{regexp.MustCompile(`^Parameter group changed`), "CacheClusterParametersChanged"},
	{regexp.MustCompile(`^Security groups changed`), "CacheClusterSecurityGroupModified"},
	{regexp.MustCompile(`^(Node type changed|Auto scaling has ended)`), "ReplicationGroupScalingComplete"},
	{regexp.MustCompile(`^Auto scaling cannot`), "ReplicationGroupScalingFailed"},
}

// notify queues an event for the cache's topic. In a transaction, it does so after the commit.
func (s *State) notify(c *records.Cache, id, text string) {
	if c.Topic == "" || c.TopicInactive {
		return
	}
	for _, n := range notificationNames {
		if n.text.MatchString(text) {
			n := notification{c.Topic, fmt.Sprintf("{%q:%q}", "ElastiCache:"+n.name, id)}
			s.AfterCommit(func() {
				select {
				case s.notifications <- n:
				default:
					s.Log.Warn("dropped an event notification: the queue is full", "cache", c.ID, "event", text)
				}
			})
			return
		}
	}
}

// PublishNotifications publishes queued events until the service stops.
func (s *State) PublishNotifications() {
	for {
		select {
		case n := <-s.notifications:
			if err := s.Publish(n.topic, "ElastiCache Notification", n.text); err != nil {
				s.Log.Debug("cannot publish an event to the cache's topic", "event", n.text, "error", err)
			}
		case <-s.Ctx.Done():
			return
		}
	}
}

// SigningPath is the URL path of the certificate with which subscribers verify messages.
const SigningPath = "/messages.pem"

const (
	signingCert = "messages.crt"
	signingKey  = "messages.key"
)

// signer loads or creates the key that signs messages.
func (s *State) signer() (*subscriber.Signer, error) {
	path := filepath.Join(s.Options.Dir, signingKey)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		key, err := rsa.GenerateKey(rand.Reader, 2048)
		if err != nil {
			return nil, err
		}
		t := ca.Template("cachesrv messages", ca.AuthorityLife)
		cert, err := x509.CreateCertificate(rand.Reader, t, t, &key.PublicKey, key)
		if err != nil {
			return nil, err
		}
		if err := replacing.File(filepath.Join(s.Options.Dir, signingCert), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})), 0o644); err != nil {
			return nil, err
		}
		if err := replacing.File(path, string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})), 0o600); err != nil {
			return nil, err
		}

	}
	der, err := ca.ReadPEM(path)
	if err != nil {
		return nil, err
	}
	key, err := x509.ParsePKCS1PrivateKey(der)
	return &subscriber.Signer{Key: key, Certificate: s.Options.URL + SigningPath}, err
}

// ServeSigning responds with the public certificate.
func (s *State) ServeSigning(w http.ResponseWriter, r *http.Request) {
	http.ServeFile(w, r, filepath.Join(s.Options.Dir, signingCert))
}

// sharedSigner returns a function that loads the signing key once, and replicates it until that has succeeded.
func (s *State) sharedSigner() func() (*subscriber.Signer, error) {
	load := sync.OnceValues(s.signer)
	return func() (*subscriber.Signer, error) {
		signer, err := load()
		if err == nil && s.Fleet != nil && s.Files().Rows[signingKey] == nil {
			err = s.replicateFiles(signingCert, signingKey)
		}
		return signer, err
	}
}
