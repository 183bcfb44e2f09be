package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/backup"
	"github.com/cachesrv/cachesrv/internal/client"
)

func TestBackupAddressAsURL(t *testing.T) {
	t.Setenv("REDISCLI_AUTH", "")
	for addr, want := range map[string]string{
		"redis://shop:p%40ss@cache:7000/0": "cache:7000 shop p@ss false", "rediss://:secret@cache": "cache:6379  secret true",
		"redis://secret@[::1]": "[::1]:6379  secret false", "shop:secret@cache": "cache:6379 shop secret false", "cache": "cache:6379   false",
	} {
		s, err := (&createFlags{addr: addr}).server()
		if got := fmt.Sprintf("%s %s %s %t", s.Address, s.User, s.Password, s.TLS != nil); err != nil || got != want {
			t.Errorf("%s: %q, %v", addr, got, err)
		}
	}
}

func TestErrorsDoNotQuotePasswordsOfURLs(t *testing.T) {
	for _, addr := range []string{"http://u:secret@cache", "redis://u:secret/x@cache", "redis://u:1/secret@cache", "redis://u:secret%zz@cache:1", "redis://cache?password=secret"} {
		_, create := (&createFlags{addr: addr}).server()
		_, target := backup.OpenStore(addr, backup.Account{})
		_, bucket := backup.OpenStore("s3://u:secret@bucket", backup.Account{})
		for i, err := range []error{create, target, bucket} {
			if err == nil || strings.Contains(err.Error(), "secret@") || strings.Contains(err.Error(), ":secret") || strings.Contains(err.Error(), "=secret") {
				t.Errorf("%s, error %d: %v", addr, i, err)
			}
		}
	}
	if err := client.CheckAddress("redis://u:secret@cache:1"); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("cluster: %v", err)
	}
}
