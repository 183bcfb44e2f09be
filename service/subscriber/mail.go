// Mail, by the relay that the operator has named for an address.

package subscriber

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/smtp"
	"net/textproto"
	"os"
	"strings"
	"time"
)

// post submits a mail to the relay. The address has been checked.
func (a *Allowed) post(ctx context.Context, to Endpoint, m *Message, body []byte) error {
	by := a.mail[strings.ToLower(to.Address)]
	if to.Protocol == "email" {
		body = []byte(m.Text + "\n\n--\nTo unsubscribe: " + m.Leave + "\n")
	}
	err := by.send(ctx, to.Address, letter(by.from, to.Address, m, body))
	var told *textproto.Error
	if errors.As(err, &told) && told.Code >= 500 {
		return &refusedError{err}
	}
	return err
}

func letter(from, to string, m *Message, body []byte) []byte {
	var b bytes.Buffer
	for _, field := range [][2]string{
		{"From", from}, {"To", to}, {"Subject", mime.QEncoding.Encode("utf-8", cmp.Or(m.Subject, "Notification from "+m.Topic))}, {"Date", m.At.Format(time.RFC1123Z)},
		{"Message-ID", "<" + m.ID + from[strings.LastIndexByte(from, '@'):] + ">"}, {"MIME-Version", "1.0"}, {"Content-Type", "text/plain; charset=utf-8"}, {"Content-Transfer-Encoding", "quoted-printable"},
	} {
		fmt.Fprintf(&b, "%s: %s\r\n", field[0], field[1])
	}
	b.WriteString("\r\n")
	w := quotedprintable.NewWriter(&b)
	_, _ = w.Write(body) // writes to a buffer cannot fail
	_ = w.Close()
	return b.Bytes()
}

func (r relay) send(ctx context.Context, to string, text []byte) error {
	host, secure := r.at.Hostname(), &tls.Config{ServerName: r.at.Hostname(), MinVersion: tls.VersionTLS12}
	port := cmp.Or(r.at.Port(), map[string]string{"smtp": "25", "smtps": "465"}[r.at.Scheme])
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", net.JoinHostPort(host, port))
	if err != nil {
		return err
	}
	defer conn.Close()
	if end, is := ctx.Deadline(); is {
		_ = conn.SetDeadline(end) // an error recurs with the first command
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	if r.at.Scheme == "smtps" {
		conn = tls.Client(conn, secure)
	}
	c, err := smtp.NewClient(conn, host)
	if err != nil {
		return err
	}
	if name, err := os.Hostname(); err == nil && name != "" {
		if err := c.Hello(name); err != nil {
			return err
		}
	}
	if offered, _ := c.Extension("STARTTLS"); offered && r.at.Scheme == "smtp" {
		// Opportunistic TLS, as between relays: many have an untrusted certificate, and without a password the
		// alternative is plaintext.
		secure.InsecureSkipVerify = r.at.User == nil
		if err := c.StartTLS(secure); err != nil {
			return err
		}
	}
	if r.at.User != nil {
		password, _ := r.at.User.Password()
		if err := c.Auth(smtp.PlainAuth("", r.at.User.Username(), password, host)); err != nil {
			return err
		}
	}
	if err := errors.Join(c.Mail(r.from), c.Rcpt(to)); err != nil {
		return err
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(text); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	_ = c.Quit() // the relay has accepted the mail
	return nil
}
