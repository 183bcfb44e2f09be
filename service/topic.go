//go:build linux

// topic: who hears of alarms and events. Package subscriber brings him the messages.

package service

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
	"time"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/subscriber"
)

type topic struct {
	Name          string
	Title         string            `json:",omitempty"` // DisplayName
	Signature     string            // the version of its messages' signatures
	Tags          map[string]string `json:",omitempty"`
	Attributes    map[string]string `json:",omitempty"` // that callers have set and that change nothing: see setAttribute
	Subscriptions []subscription
}

type subscription struct {
	ID string
	subscriber.Endpoint
	Raw bool `json:",omitempty"`
}

// subscribersFile is the operator's list of those who may be told, in the service's directory. It is read at each use.
const subscribersFile = "subscribers"

func (s *Service) allowed() (*subscriber.Allowed, error) {
	return subscriber.Read(filepath.Join(s.options.Dir, subscribersFile))
}

func (s *Service) topicARN(name string) string {
	return strings.Join([]string{"arn:aws:sns", s.options.Region, account, name}, ":")
}

// topicOf finds a topic by its ARN, nil if there is none. s.mu is held.
func (s *Service) topicOf(arn string) *topic {
	name, is := strings.CutPrefix(arn, s.topicARN(""))
	if !is {
		return nil
	}
	return s.topics.rows[name]
}

// HasTopic is for those who are about to publish there later.
func (s *Service) HasTopic(arn string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.topicOf(arn) != nil
}

// Publish sends a text to all who have subscribed to a topic.
func (s *Service) Publish(arn, subject, text string) error {
	_, err := s.publishAs(arn, subject, func(string) string { return text }, nil)
	return err
}

// publishAs does it with a text for each protocol.
func (s *Service) publishAs(arn, subject string, textFor func(protocol string) string, attributes map[string]subscriber.Attribute) (id string, err error) {
	s.mu.Lock()
	t := s.topicOf(arn)
	s.mu.Unlock()
	if t == nil {
		return "", fmt.Errorf("topic %s not found", arn)
	}
	m := subscriber.Message{
		ID: api.NewID(), Topic: arn, Subject: subject, Attributes: attributes, At: time.Now(), Version: t.Signature, Leave: s.options.URL + "/console/alarms",
	}
	for _, to := range t.Subscriptions {
		m.Text, m.Subscription, m.Raw = textFor(to.Protocol), arn+":"+to.ID, to.Raw
		err = errors.Join(err, s.sender.Send(to.Endpoint, m))
	}
	return m.ID, err
}

// notice is an event on its way to the topic of its cache.
type notice struct{ topic, text string }

// noticeNames are what ElastiCache calls the events of which it tells a cache's topic. Others are in DescribeEvents alone.
var noticeNames = []struct {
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

// notify tells the topic of a cache, NotificationTopicArn, of an event of the cache or a node. Who calls may hold s.mu, so another goroutine does it.
func (s *Service) notify(c *cache, id, text string) {
	if c.Topic == "" || c.Silent {
		return
	}
	for _, n := range noticeNames {
		if n.text.MatchString(text) {
			select {
			case s.notices <- notice{c.Topic, fmt.Sprintf("{%q:%q}", "ElastiCache:"+n.name, id)}:
			default:
				s.log.Warn("dropped an event notification: the queue is full", "cache", c.ID, "event", text)
			}
			return
		}
	}
}

// tellTopics publishes what notify leaves.
func (s *Service) tellTopics() {
	for {
		select {
		case n := <-s.notices:
			if err := s.Publish(n.topic, "ElastiCache Notification", n.text); err != nil {
				s.log.Debug("cannot publish an event to the cache's topic", "event", n.text, "error", err)
			}
		case <-s.ctx.Done():
			return
		}
	}
}

// SigningPath is where the certificate lies by which subscribers can check messages.
const SigningPath = "/messages.pem"

const (
	signingCert = "messages.crt"
	signingKey  = "messages.key"
)

// signer reads the key that messages are signed with, or makes it.
func (s *Service) signer() (*subscriber.Signer, error) {
	path := filepath.Join(s.options.Dir, signingKey)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		key, err := rsa.GenerateKey(rand.Reader, 2048)
		if err != nil {
			return nil, err
		}
		t := template("cachesrv messages", authorityLife)
		cert, err := x509.CreateCertificate(rand.Reader, t, t, &key.PublicKey, key)
		if err != nil {
			return nil, err
		}
		if err := replacing.File(filepath.Join(s.options.Dir, signingCert), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})), 0o644); err != nil {
			return nil, err
		}
		if err := replacing.File(path, string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})), 0o600); err != nil {
			return nil, err
		}
		if err := s.publish(signingCert, signingKey); err != nil {
			return nil, err
		}
	}
	der, err := readPEM(path)
	if err != nil {
		return nil, err
	}
	key, err := x509.ParsePKCS1PrivateKey(der)
	return &subscriber.Signer{Key: key, Certificate: s.options.URL + SigningPath}, err
}

// ServeSigning answers with the certificate, which anybody may have.
func (s *Service) ServeSigning(w http.ResponseWriter, r *http.Request) {
	http.ServeFile(w, r, filepath.Join(s.options.Dir, signingCert))
}
