package s3

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/rainsql/rainsql/connect"
)

// settings holds the AWS environment variables and the profile that they select.
//
// config.LoadDefaultConfig is not used because it always reads the process's environment and home
// directory. A server must use only the settings that its operator lists in --secrets.
type settings struct {
	getenv  func(string) string
	profile config.SharedConfig
}

func loadSettings(getenv func(string) string) (*settings, error) {
	s := &settings{getenv: getenv}
	name := cmp.Or(getenv("AWS_PROFILE"), getenv("AWS_DEFAULT_PROFILE"), "default")
	profile, err := config.LoadSharedConfigProfile(context.Background(), name, func(o *config.LoadSharedConfigOptions) {
		// The lists must not be nil, because nil selects the process's default files.
		o.ConfigFiles = []string{cmp.Or(getenv("AWS_CONFIG_FILE"), s.inAWSDirectory("config"))}
		o.CredentialsFiles = []string{cmp.Or(getenv("AWS_SHARED_CREDENTIALS_FILE"), s.inAWSDirectory("credentials"))}
	})
	missing, isMissing := errors.AsType[config.SharedConfigProfileNotExistError](err)
	switch isMissing = isMissing && missing.Profile == name; {
	case err == nil:
		s.profile = profile
	case !isMissing:
		return nil, &connect.Error{
			Msg:  fmt.Sprintf("AWS profile %q is invalid: %s", name, strings.TrimSpace(err.Error())),
			Hint: "fix it in ~/.aws/config or ~/.aws/credentials",
		}
	case name != "default" && !s.environmentKeys().HasKeys():
		return nil, &connect.Error{
			Msg:  fmt.Sprintf("AWS profile %q does not exist", name),
			Hint: fmt.Sprintf("check AWS_PROFILE, or add [profile %s] to ~/.aws/config", name),
		}
	}
	return s, nil
}

// inAWSDirectory returns a path under ~/.aws, or "" if there is no home directory.
func (s *settings) inAWSDirectory(path string) string {
	home := cmp.Or(s.getenv("HOME"), s.getenv("USERPROFILE"))
	if home == "" {
		return ""
	}
	return filepath.Join(home, ".aws", path)
}

func (s *settings) region() string {
	return cmp.Or(s.getenv("AWS_REGION"), s.getenv("AWS_DEFAULT_REGION"), s.profile.Region, defaultRegion)
}

// endpoint returns the configured URL of a service such as "s3" or "sso_oidc", or "" to use
// Amazon's default.
func (s *settings) endpoint(service string) string {
	ignored := s.profile.IgnoreConfiguredEndpoints != nil && *s.profile.IgnoreConfiguredEndpoints
	if value := s.getenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"); value != "" {
		ignored = strings.EqualFold(value, "true")
	}
	if ignored {
		return ""
	}
	return cmp.Or(s.getenv("AWS_ENDPOINT_URL_"+strings.ToUpper(service)), s.getenv("AWS_ENDPOINT_URL"),
		s.profile.Services.ServiceValues[service]["endpoint_url"], s.profile.BaseEndpoint)
}

// s3Endpoint returns the configured S3 endpoint, or nil for Amazon S3.
func (s *settings) s3Endpoint() (*url.URL, error) {
	endpoint := s.endpoint("s3")
	if endpoint == "" {
		return nil, nil
	}
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, &connect.Error{
			Msg:  "AWS_ENDPOINT_URL is not a valid HTTP or HTTPS URL",
			Hint: "use a URL such as https://minio.example.org:9000",
		}
	}
	return u, nil
}

// rootCAs returns the system's certificate authorities plus those of the CA bundle, or nil if no
// bundle is configured.
func (s *settings) rootCAs() (*x509.CertPool, error) {
	file := cmp.Or(s.getenv("AWS_CA_BUNDLE"), s.profile.CustomCABundle)
	if file == "" {
		return nil, nil
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	pem, err := os.ReadFile(file)
	if err == nil && !pool.AppendCertsFromPEM(pem) {
		err = fmt.Errorf("%s contains no PEM certificate", file)
	}
	if err != nil {
		return nil, &connect.Error{
			Msg: "cannot load AWS_CA_BUNDLE: " + err.Error(), Hint: "set it to a file of PEM certificates",
		}
	}
	return pool, nil
}
