// Tokens from the AWS SDKs, and what is refused.

package iam

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

const emptyPayload = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855" // SHA-256 of no bytes

// These were made by botocore for the key AKID with the secret "secret". The second has a session token.
const (
	botocoreToken = "shop/?Action=connect&User=app&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=AKID%2F20261226%2Fus-east-1%2Felasticache%2Faws4_request" +
		"&X-Amz-Date=20261226T060110Z&X-Amz-Expires=900&X-Amz-SignedHeaders=host&X-Amz-Signature=f2378e0bb79751e47bb0f7ae04444d7436b725eedb17c05a4d47092bfbf64346"
	botocoreServerlessToken = "shop/?Action=connect&User=app&ResourceType=ServerlessCache&X-Amz-Algorithm=AWS4-HMAC-SHA256" +
		"&X-Amz-Credential=AKID%2F20261226%2Fus-east-1%2Felasticache%2Faws4_request&X-Amz-Date=20261226T060110Z&X-Amz-Expires=900&X-Amz-SignedHeaders=host" +
		"&X-Amz-Security-Token=a%20session%2Ftoken%2B%3D&X-Amz-Signature=947d116bda67eec023da9e1eae0c8ec2c8aa1ece1100b58a1332672c5acc833e"
)

var botocoreTime = time.Date(2026, 12, 26, 6, 1, 10, 0, time.UTC)

// grantLine returns the line that admits AKID as app to shop on the day of now and the next.
func grantLine(secret, resourceType string, now time.Time) string {
	line := fmt.Sprintf("%s app AKID shop %s us-east-1 %x", grantWord, resourceType, secret)
	for offset := range 2 {
		day, key := now.UTC().AddDate(0, 0, offset).Format("20060102"), []byte("AWS4"+secret)
		for _, part := range []string{day, "us-east-1", "elasticache", "aws4_request"} {
			h := hmac.New(sha256.New, key)
			h.Write([]byte(part))
			key = h.Sum(nil)
		}
		line += fmt.Sprintf(" %s=%x", day, key)
	}
	return line
}

// check verifies a token against the grant for botocoreTime.
func check(t testing.TB, text, resourceType string, now time.Time) error {
	g, err := parseGrant(strings.Fields(grantLine("secret", resourceType, botocoreTime))[1:])
	if err != nil {
		t.Fatal(err)
	}
	token, err := parseToken([]byte(text))
	if err != nil {
		return err
	}
	return token.verify(g, now)
}

const usualRequest = "shop/?Action=connect&User=app&X-Amz-Expires=900"

// presign makes a token with the AWS SDK for Go.
func presign(t testing.TB, request, secret, region string, at time.Time) string {
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+request, nil)
	if err != nil {
		t.Fatal(err)
	}
	url, _, err := v4.NewSigner().PresignHTTP(t.Context(), aws.Credentials{AccessKeyID: "AKID", SecretAccessKey: secret}, r, emptyPayload, "elasticache", region, at)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimPrefix(url, "http://")
}

func TestTokens(t *testing.T) {
	signed := func(old, replacement string) string {
		return presign(t, strings.Replace(usualRequest, old, replacement, 1), "secret", "us-east-1", botocoreTime)
	}
	forged := func(old, replacement string) string { return strings.Replace(botocoreToken, old, replacement, 1) }
	reversed := strings.Split(strings.TrimPrefix(botocoreToken, "shop/?"), "&")
	slices.Reverse(reversed)
	for name, c := range map[string]struct {
		token      string
		serverless bool
		age        time.Duration
		want       error
	}{
		"botocore":             {token: botocoreToken},
		"botocore, serverless": {token: botocoreServerlessToken, serverless: true},
		"Go":                   {token: signed("", "")},
		"Go, without a path":   {token: signed("/", "")},
		"Go, more parameters":  {token: signed("&", "&a=1&a-b=%20~*&")},
		"another order":        {token: "shop/?" + strings.Join(reversed, "&")},
		"at 15 minutes":        {token: botocoreToken, age: 15 * time.Minute},
		"clock ahead":          {token: botocoreToken, age: -5 * time.Minute},

		"after 15 minutes":      {token: botocoreToken, age: 15*time.Minute + time.Second, want: errExpired},
		"asks for an hour":      {token: signed("900", "3600"), age: 16 * time.Minute, want: errExpired},
		"asks for a minute":     {token: signed("900", "60"), age: 61 * time.Second, want: errExpired},
		"clock far ahead":       {token: botocoreToken, age: -5*time.Minute - time.Second, want: errFuture},
		"after the last key":    {token: presign(t, usualRequest, "secret", "us-east-1", botocoreTime.Add(48*time.Hour)), age: 48 * time.Hour, want: errNoSigningKey},
		"another user":          {token: signed("app", "ann"), want: errUser},
		"another cache":         {token: signed("shop", "blog"), want: errCache},
		"with its scheme":       {token: "https://" + botocoreToken, want: errCache},
		"for a group":           {token: botocoreToken, serverless: true, want: errResourceType},
		"for serverless":        {token: botocoreServerlessToken, want: errResourceType},
		"another region":        {token: presign(t, usualRequest, "secret", "eu-west-1", botocoreTime), want: errRegion},
		"another secret":        {token: presign(t, usualRequest, "other", "us-east-1", botocoreTime), want: errSignature},
		"another action":        {token: signed("connect", "DescribeUsers"), want: errMalformed},
		"no expiry":             {token: signed("&X-Amz-Expires=900", ""), want: errMalformed},
		"changed date":          {token: forged("T060110Z", "T060111Z"), want: errSignature},
		"changed day":           {token: forged("20261226T", "20261227T"), want: errMalformed},
		"changed service":       {token: forged("elasticache", "memorydb"), want: errMalformed},
		"added parameter":       {token: botocoreToken + "&a=1", want: errSignature},
		"repeated parameter":    {token: botocoreToken + "&User=ann", want: errMalformed},
		"truncated signature":   {token: botocoreToken[:len(botocoreToken)-64], want: errSignature},
		"longer than the limit": {token: signed("&", "&a="+strings.Repeat("a", maxTokenSize)+"&"), want: errMalformed},
	} {
		resourceType := noResourceType
		if c.serverless {
			resourceType = "ServerlessCache"
		}
		if err := check(t, c.token, resourceType, botocoreTime.Add(c.age)); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

// FuzzToken checks that only another spelling of the signed request is accepted.
func FuzzToken(f *testing.F) {
	f.Add(botocoreToken)
	f.Add(botocoreServerlessToken)
	original, err := parseToken([]byte(botocoreToken))
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if check(t, text, noResourceType, botocoreTime) != nil {
			return
		}
		if got, _ := parseToken([]byte(text)); got.query.Encode() != original.query.Encode() || got.cache != original.cache {
			t.Errorf("accepted %q", text)
		}
	})
}
