// An IAM user from Terraform.

//go:build terraform

package service

import (
	"os"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const iamConfig = `
variable "access" { default = "on ~* +@all" }
variable "passwords" {
  type    = list(string)
  default = null
}

resource "aws_elasticache_user" "app" {
  user_id       = "app"
  user_name     = "app"
  engine        = "valkey"
  access_string = var.access
  authentication_mode {
    type      = var.passwords == null ? "iam" : "password"
    passwords = var.passwords
  }
}

resource "aws_elasticache_user_group" "apps" {
  user_group_id = "apps"
  engine        = "valkey"
  user_ids      = [aws_elasticache_user.app.user_id]
}

resource "aws_elasticache_replication_group" "shop" {
  replication_group_id       = "shop"
  description                = "for a test"
  engine                     = "valkey"
  node_type                  = "cache.t4g.micro"
  transit_encryption_enabled = true
  user_group_ids             = [aws_elasticache_user_group.apps.user_group_id]
}
`

func TestTerraformIAMUser(t *testing.T) {
	s := newService(t)
	s.writeKeys("WEB web connect-only connect=app@shop")
	config, err := os.ReadFile("testdata/main.tf")
	if err != nil {
		t.Fatal(err)
	}
	provider, _, _ := strings.Cut(string(config), "\nresource ")
	f := s.terraform(provider + iamConfig)
	f.apply()
	at, token := s.Available("shop").Primary().Endpoint, s.sdkToken("WEB", "shop/?User=app")
	if got, err := s.awaitLogin(at, "app", token).Get(t.Context(), "a").Result(); got != "1" {
		t.Errorf("GET: %q, %v", got, err)
	}

	f.apply("-var=access=on ~a +@all")
	harness.Eventually(s, harness.Patience, "the new access string applies", func() (bool, string) {
		err := s.loginAs(at, "app", token).Get(t.Context(), "b").Err()
		return strings.HasPrefix(err.Error(), "NOPERM"), err.Error()
	})
	const password = "sixteen-or-more-1"
	f.apply(`-var=passwords=["` + password + `"]`)
	s.awaitLogin(at, "app", password)
	s.refusesLogin(at, "app", token)
	f.apply()
	s.awaitLogin(at, "app", token)
	s.refusesLogin(at, "app", password)
	f.run("destroy", "-auto-approve")
	s.Refused("UserNotFound", "DescribeUsers", "UserId=app")
}
