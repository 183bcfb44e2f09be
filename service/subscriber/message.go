// Messages, as SNS writes and signs them.

package subscriber

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1" //nolint:gosec // version 1 of SNS's signatures
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"time"
)

// Message is a notification for one subscriber.
type Message struct {
	ID, Topic, Subscription string
	Subject, Text           string
	Attributes              map[string]Attribute
	At                      time.Time
	Raw                     bool   // the text alone is sent
	Leave                   string // the URL for unsubscribing
	Version                 string // of the signature: "1" or "2"
}

// Attribute is a message attribute.
type Attribute struct{ Type, Value string }

// Signer signs messages, so that subscribers can verify their origin.
type Signer struct {
	Key         *rsa.PrivateKey
	Certificate string // its URL
}

// body is the JSON of a notification.
func (m *Message) body(s *Signer) ([]byte, error) {
	at := m.At.UTC().Format("2006-01-02T15:04:05.000Z")
	signature, err := s.sign(m, at)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err = e.Encode(struct {
		Type, MessageId, TopicArn string //nolint:staticcheck // names of the wire
		Subject                   string `json:",omitempty"`
		Message, Timestamp        string
		SignatureVersion          string
		Signature                 string
		SigningCertURL            string
		UnsubscribeURL            string
		MessageAttributes         map[string]Attribute `json:",omitempty"`
	}{"Notification", m.ID, m.Topic, m.Subject, m.Text, at, m.Version, signature, s.Certificate, m.Leave, m.Attributes})
	return b.Bytes(), err
}

// sign signs the fields that SNS signs, each with its name.
func (s *Signer) sign(m *Message, at string) (string, error) {
	text := "Message\n" + m.Text + "\nMessageId\n" + m.ID + "\n"
	if m.Subject != "" {
		text += "Subject\n" + m.Subject + "\n"
	}
	text += "Timestamp\n" + at + "\nTopicArn\n" + m.Topic + "\nType\nNotification\n"
	kind, sum := crypto.SHA1, sha1.Sum([]byte(text)) //nolint:gosec // as above
	digest := sum[:]
	if m.Version == "2" {
		strong := sha256.Sum256([]byte(text))
		kind, digest = crypto.SHA256, strong[:]
	}
	signature, err := rsa.SignPKCS1v15(rand.Reader, s.Key, kind, digest)
	return base64.StdEncoding.EncodeToString(signature), err
}
