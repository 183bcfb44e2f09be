//go:build linux

// Enabling and disabling encryption in transit online, through the mode that accepts both TLS and plaintext.

package actions

import (
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

func setEncryptionMode(c *records.Cache, mode string) error {
	switch {
	case mode != records.ModePreferred && mode != records.ModeRequired:
		return api.InvalidParameterValueException.New("TransitEncryptionMode must be %s or %s, not %q", records.ModePreferred, records.ModeRequired, mode)
	case !c.TLS:
		return api.InvalidParameterCombinationException.New("TransitEncryptionMode requires TransitEncryptionEnabled")
	}
	c.TLSOptional = mode == records.ModePreferred
	return nil
}

// changeEncryption takes one step between no encryption, preferred and required. Two at once would lock clients out.
func changeEncryption(c *records.Cache, on *bool, mode string) error {
	was := *c
	c.TLS = value(on, c.TLS)
	if mode != "" {
		if err := setEncryptionMode(c, mode); err != nil {
			return err
		}
	}
	switch {
	case c.TLS && !was.TLS && !c.TLSOptional:
		return api.InvalidParameterCombinationException.New("Clients of %s connect without TLS: set TransitEncryptionMode to %s first, and to %s once all clients use TLS", c.ID, records.ModePreferred, records.ModeRequired)
	case c.TLS || !was.TLS:
		return nil
	case !was.TLSOptional:
		return api.InvalidParameterCombinationException.New("Clients of %s must use TLS: set TransitEncryptionMode to %s first, and disable encryption once no client uses TLS", c.ID, records.ModePreferred)
	case len(c.Tokens) > 0 || len(c.Users) > 0:
		return api.InvalidParameterCombinationException.New("An AuthToken and user groups require encryption in transit: remove them first")
	}
	c.TLSOptional = false
	return nil
}
