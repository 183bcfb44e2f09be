// IAM users: logins with tokens, and edits of the access keys.

package service

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func (s *service) writeKeys(content string) {
	s.Helper()
	path := filepath.Join(s.dir, "access-keys") // replaced in one step, because an empty file revokes all keys
	if err := errors.Join(os.WriteFile(path+".new", []byte(content), 0o600), os.Rename(path+".new", path)); err != nil {
		s.Fatal(err)
	}
}

// sdkToken signs a request such as "shop/?User=app" with the AWS SDK. The secret of a key is its ID in lower case.
func (s *service) sdkToken(key, request string) string {
	s.Helper()
	r, err := http.NewRequestWithContext(s.Context(), http.MethodGet, "http://"+request+"&Action=connect&X-Amz-Expires=900", nil)
	if err != nil {
		s.Fatal(err)
	}
	url, _, err := v4.NewSigner().PresignHTTP(s.Context(), aws.Credentials{AccessKeyID: key, SecretAccessKey: strings.ToLower(key)}, r,
		fmt.Sprintf("%x", sha256.Sum256(nil)), "elasticache", "us-east-1", time.Now())
	if err != nil {
		s.Fatal(err)
	}
	return strings.TrimPrefix(url, "http://")
}

// loginAs returns one connection, which logs in with HELLO at its first command and is never replaced.
func (s *service) loginAs(at endpoint, user, password string) *redis.Conn {
	c := redis.NewClient(&redis.Options{Addr: at.String(), Username: user, Password: password, TLSConfig: s.trust(), DialTimeout: harness.Patience, ReadTimeout: harness.Patience, MaxRetries: -1})
	s.Cleanup(func() { _ = c.Close() })
	return c.Conn()
}

// awaitLogin returns a connection that has logged in and written a key.
func (s *service) awaitLogin(at endpoint, user, password string) (c *redis.Conn) {
	s.Helper()
	harness.Eventually(s, harness.Patience, "a login as "+user, func() (bool, string) {
		c = s.loginAs(at, user, password)
		err := c.Set(s.Context(), "a", "1", 0).Err()
		return err == nil, fmt.Sprint(err)
	})
	return c
}

func (s *service) refusesLogin(at endpoint, user, password string) {
	s.Helper()
	if err := s.loginAs(at, user, password).Ping(s.Context()).Err(); err == nil || !strings.HasPrefix(err.Error(), "WRONGPASS") {
		s.Errorf("login as %s with %.60s: %v", user, password, err)
	}
}

func TestIAMLogins(t *testing.T) {
	t.Parallel()
	s := newService(t)
	for _, user := range []string{"app", "ann"} {
		s.Must("CreateUser", "UserId="+user, "UserName="+user, "Engine=valkey", "AuthenticationMode.Type=iam", "AccessString=on ~* +@all")
	}
	s.Must("CreateUserGroup", "UserGroupId=apps", "Engine=valkey", "UserIds.member.1=app", "UserIds.member.2=ann")
	s.Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=for a test", "Engine=valkey", "CacheNodeType=cache.t4g.micro",
		"TransitEncryptionEnabled=true", "UserGroupIds.member.1=apps")
	at := s.Available("shop").Primary().Endpoint
	web := s.sdkToken("WEB", "shop/?User=app")
	s.refusesLogin(at, "app", web)

	const others = "JOB job connect-only connect=*@sh*\nBLOG blog connect-only connect=app@blog\n"
	s.writeKeys("WEB web connect-only connect=app@shop\n" + others)
	tokenCommand := exec.Command(harness.Bin(t), "service", "token", "ann", "shop")
	tokenCommand.Env = []string{"AWS_ACCESS_KEY_ID=JOB", "AWS_SECRET_ACCESS_KEY=job"}
	job, err := tokenCommand.Output()
	if err != nil {
		t.Fatal(err)
	}
	revoked, kept := s.awaitLogin(at, "app", web), s.awaitLogin(at, "ann", strings.TrimSpace(string(job)))
	s.refusesLogin(at, "ann", s.sdkToken("WEB", "shop/?User=ann"))
	s.refusesLogin(at, "app", s.sdkToken("BLOG", "shop/?User=app"))
	s.refusesLogin(at, "app", strings.Repeat("0", 64))
	if err := kept.Do(t.Context(), "CACHESRV", "VERIFY", "app", web).Err(); err == nil || !strings.HasPrefix(err.Error(), "NOPERM") {
		t.Errorf("a client acts as a gateway: %v", err)
	}

	users, err := os.ReadFile(filepath.Join(s.dir, "nodes", "shop-001", "users.acl"))
	if text := "\n" + string(users); err != nil || strings.Count(text, "\nuser ") != strings.Count(text, "\n")-1 || strings.Contains(text, "nopass") {
		t.Errorf("a node of an earlier release would reject this ACL file, or need no password: %s, %v", users, err)
	}

	s.kill()
	s.awaitLogin(at, "app", web)
	s.start()
	s.writeKeys(others + "ADMIN admin\n")
	harness.Eventually(s, harness.Patience, "the connection of the revoked key is closed", func() (bool, string) { return revoked.Ping(t.Context()).Err() != nil, "" })
	s.refusesLogin(at, "app", web)
	s.refusesLogin(at, "app", s.sdkToken("ADMIN", "shop/?User=app"))
	if err := kept.Ping(t.Context()).Err(); err != nil {
		t.Errorf("the connection of another key: %v", err)
	}
	s.Refused("MissingAuthenticationToken", "DescribeUsers")
}
