// Credentials: who a request to an S3-compatible service is from.

package backup

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// ErrInstance says that the instance's role was asked for and forbidden.
var ErrInstance = errors.New("AWS_EC2_METADATA_DISABLED prevents fetching the instance role's credentials")

// provider gives the first of these that there is: keys, a web identity's token (as Kubernetes hands them to a pod), the profile of the shared files. The instance's role
// is looked for at an address of its own, and only if the account says so. nil: requests are from nobody.
func (a *Account) provider(web *http.Client) (credentials.Provider, error) {
	switch {
	case a.Instance && strings.EqualFold(a.env("AWS_EC2_METADATA_DISABLED"), "true"):
		return nil, ErrInstance
	case a.Instance:
		return &credentials.IAM{Client: web, Region: a.Region, Endpoint: a.env("AWS_EC2_METADATA_SERVICE_ENDPOINT"), ExpiryWindow: 5 * time.Minute}, nil
	case a.Key != "" || a.Secret != "":
		return &credentials.Static{Value: credentials.Value{AccessKeyID: a.Key, SecretAccessKey: a.Secret, SessionToken: a.Session, SignerType: credentials.SignatureV4}}, nil
	case a.env("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		w := &credentials.STSWebIdentity{Client: web, STSEndpoint: a.tokenService(), RoleARN: a.env("AWS_ROLE_ARN")}
		credentials.WithWebIdentityTokenFile(a.env("AWS_WEB_IDENTITY_TOKEN_FILE"))(w) // read anew at each renewal
		return w, nil
	}
	p := newProfile(a.env)
	if p.Profile == "" && p.modified().IsZero() {
		return nil, nil
	}
	return p, nil
}

// env is a variable of the environment that the account was made from.
func (a *Account) env(name string) string {
	if a.Env == nil {
		return ""
	}
	return a.Env(name)
}

// tokenService is where a web identity's token is changed for keys: a service of one's own does that at the same address as everything else.
func (a *Account) tokenService() string {
	switch own := a.env("AWS_ENDPOINT_URL_STS"); {
	case own != "":
		return own
	case strings.Contains(a.Endpoint, "://"):
		return a.Endpoint
	case a.Endpoint != "":
		return "https://" + a.Endpoint
	case a.Region == "":
		return credentials.DefaultSTSRoleEndpoint
	case strings.HasPrefix(a.Region, "cn-"):
		return "https://sts." + a.Region + ".amazonaws.com.cn"
	}
	return "https://sts." + a.Region + ".amazonaws.com"
}

// profile is one of the files that Amazon's own tools share. Programs that renew keys write it anew, so it is read again when it has changed.
type profile struct {
	credentials.FileAWSCredentials
	files [2]string // credentials, config
	read  time.Time // when they had changed last
}

func newProfile(env func(string) string) *profile {
	p := &profile{files: [2]string{env("AWS_SHARED_CREDENTIALS_FILE"), env("AWS_CONFIG_FILE")}}
	p.Profile = env("AWS_PROFILE")
	home := env("HOME")
	for i, name := range []string{"credentials", "config"} {
		if p.files[i] == "" && home != "" {
			p.files[i] = filepath.Join(home, ".aws", name)
		}
	}
	return p
}

// modified is when one of the files changed last; zero: there is none.
func (p *profile) modified() (last time.Time) {
	for _, name := range p.files {
		if info, err := os.Stat(name); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last
}

func (p *profile) IsExpired() bool {
	return p.FileAWSCredentials.IsExpired() || !p.modified().Equal(p.read)
}

// RetrieveWithCredContext implements credentials.Provider.
func (p *profile) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	p.read = p.modified()
	return p.FileAWSCredentials.RetrieveWithCredContext(cc)
}
