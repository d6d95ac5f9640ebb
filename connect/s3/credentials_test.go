package s3_test

import (
	"crypto/sha1"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/s3"
)

// signerOf returns the access key and the region with which a request is signed.
func signerOf(r *http.Request) string {
	_, scope, signed := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	if !signed {
		return "unsigned"
	}
	parts := strings.Split(scope, "/")
	return parts[0] + " " + parts[2]
}

// mockAWS serves STS, SSO, instance metadata and container credentials. It also acts as S3, where
// the content of every object identifies the credentials that signed the request.
func mockAWS(w http.ResponseWriter, r *http.Request) {
	expiry := time.Now().Add(time.Hour).UTC()
	asJSON := func(key string) {
		fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"s","Token":"t","Expiration":%q}`,
			key, expiry.Format(time.RFC3339))
	}
	switch action := r.FormValue("Action"); {
	case action != "":
		source, _, _ := strings.Cut(signerOf(r), " ")
		fmt.Fprintf(w, "<%sResponse><%[1]sResult><Credentials><AccessKeyId>role-%s%s%s</AccessKeyId>"+
			"<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>%s</Expiration>"+
			"</Credentials></%[1]sResult></%[1]sResponse>",
			action, source, r.FormValue("WebIdentityToken"), r.FormValue("ExternalId"), expiry.Format(time.RFC3339))
	case r.URL.Path == "/federation/credentials":
		fmt.Fprintf(w, `{"roleCredentials":{"accessKeyId":"sso-%s","secretAccessKey":"s","sessionToken":"t","expiration":%d}}`,
			r.Header.Get("X-Amz-Sso_bearer_token"), expiry.UnixMilli())
	case r.URL.Path == "/container":
		asJSON("container-" + r.Header.Get("Authorization"))
	case r.URL.Path == "/latest/api/token":
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "600")
		_, _ = io.WriteString(w, "token")
	case strings.HasSuffix(r.URL.Path, "/security-credentials/"):
		_, _ = io.WriteString(w, "machine")
	case strings.HasSuffix(r.URL.Path, "/security-credentials/machine"):
		asJSON("instance")
	default:
		_, _ = io.WriteString(w, signerOf(r))
	}
}

// newHome creates a home directory with the given files, expanding $HOME and $URL in their
// contents.
func newHome(t *testing.T, url string, files map[string]string) string {
	home := t.TempDir()
	for name, text := range files {
		path := filepath.Join(home, name)
		text = strings.NewReplacer("$HOME", home, "$URL", url).Replace(text)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700),
			os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return home
}

// clientWith returns a client whose environment is given as pairs such as "A=1 B=2". The client can
// connect only to endpoints named in that environment.
func clientWith(pairs string) external.Client {
	env := map[string]string{}
	for pair := range strings.FieldsSeq(pairs) {
		name, value, _ := strings.Cut(pair, "=")
		env[name] = value
	}
	return s3.System.New(external.Access{
		Getenv:  func(name string) string { return env[name] },
		CheckIP: func(netip.Addr) error { return external.ErrNotAllowed },
	})
}

const profiles = `[default] # comment
region = eu-west-1
s3 =
  region = wrong
[profile process]
credential_process = printf '{"AccessKeyId":"process","SecretAccessKey":"s"}'
[profile broken]
credential_process = echo s3cret; echo no such login >&2; exit 1
[profile garbled]
credential_process = echo s3cret
[profile role]
role_arn = arn:aws:iam::1:role/r
source_profile = default
external_id = -id
[profile chained]
role_arn = arn:aws:iam::1:role/r
source_profile = role
[profile lonely]
role_arn = arn:aws:iam::1:role/r
[profile mfa]
role_arn = arn:aws:iam::1:role/r
source_profile = default
mfa_serial = x
[profile machine]
role_arn = arn:aws:iam::1:role/r
credential_source = Ec2InstanceMetadata
[profile web]
role_arn = arn:aws:iam::1:role/r
web_identity_token_file = $HOME/jwt
[profile sso]
sso_session = company
sso_account_id = 1
sso_role_name = r
[sso-session company]
sso_region = us-east-1
sso_start_url = https://start.invalid
[profile expired]
sso_region = us-east-1
sso_start_url = https://start.invalid
sso_account_id = 1
sso_role_name = r
[profile services]
services = local
endpoint_url = $URL/latest/api/token#
[services local]
s3 =
  endpoint_url = $URL
[profile empty]
`

func TestCredentials(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(mockAWS))
	defer server.Close()
	home := newHome(t, server.URL, map[string]string{
		".aws/config": profiles, "jwt": "-jwt",
		".aws/credentials": "[default]\n  aws_access_key_id: file\n  aws_secret_access_key=s=1\n[half]\naws_access_key_id = x\n",
		fmt.Sprintf(".aws/sso/cache/%x.json", sha1.Sum([]byte("company"))): `{"accessToken":"token","expiresAt":"2999-01-01T00:00:00Z"}`,
	})
	// The client must not use any of the process's own settings.
	for name, value := range map[string]string{
		"HOME": home, "AWS_ACCESS_KEY_ID": "process", "AWS_SECRET_ACCESS_KEY": "s", "AWS_PROFILE": "broken",
		"AWS_CONFIG_FILE": home + "/.aws/config", "AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}
	const keys = "AWS_ACCESS_KEY_ID=env AWS_SECRET_ACCESS_KEY=s"
	const webIdentity = "AWS_ROLE_ARN=arn:aws:iam::1:role/r AWS_WEB_IDENTITY_TOKEN_FILE="
	container := "HOME= AWS_CONTAINER_AUTHORIZATION_TOKEN=t AWS_CONTAINER_CREDENTIALS_FULL_URI=" + server.URL + "/container"
	for _, c := range []struct{ env, want string }{
		{"", "file eu-west-1"},
		{"HOME=", "unsigned"},
		{keys, "env eu-west-1"},
		{keys + " AWS_PROFILE=wrok AWS_REGION=auto", "env auto"},
		{"AWS_ACCESS_KEY_ID=env", "file eu-west-1"},
		{"AWS_PROFILE=wrok", `AWS profile "wrok" does not exist`},
		{"AWS_PROFILE=half", "partial credentials"},
		{"AWS_PROFILE=empty", "unsigned"},
		{"AWS_PROFILE=process", "process us-east-1"},
		{"AWS_PROFILE=broken", "credential_process failed: exit status"},
		{"AWS_PROFILE=garbled", "output is not valid JSON credentials"},
		{"AWS_PROFILE=role", "role-file-id us-east-1"},
		{"AWS_PROFILE=chained", "role-role-file-id us-east-1"},
		{"AWS_PROFILE=lonely", "neither source_profile nor credential_source"},
		{"AWS_PROFILE=mfa", "requires an MFA code"},
		{"AWS_PROFILE=web", "role-unsigned-jwt us-east-1"},
		{webIdentity + home + "/jwt", "role-unsigned-jwt eu-west-1"},
		{webIdentity + home + "/none", "cannot get AWS credentials"},
		{"AWS_PROFILE=sso", "sso-token us-east-1"},
		{"AWS_PROFILE=expired", "SSO session has expired"},
		{"AWS_PROFILE=services AWS_ENDPOINT_URL=", "unsigned"},
		{container, "container-t us-east-1"},
		{"HOME= AWS_EC2_METADATA_DISABLED=false", "instance us-east-1"},
		{"AWS_PROFILE=machine", "role-instance us-east-1"},
		{"AWS_PROFILE=machine AWS_EC2_METADATA_DISABLED=true", "disabled by AWS_EC2_METADATA_DISABLED"},
	} {
		env := fmt.Sprintf("HOME=%s AWS_ENDPOINT_URL=%s AWS_EC2_METADATA_SERVICE_ENDPOINT=%[2]s %s", home, server.URL, c.env)
		got, err := read(t, clientWith(env), "s3://b/x")
		if err != nil {
			got = err.Error()
		}
		if err == nil && got != c.want || !strings.Contains(got, c.want) || strings.Contains(got, "s3cret") ||
			errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %q, want %q", c.env, got, c.want)
		}
	}
}

func TestExpiringKeysAreRefreshed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(mockAWS))
	defer server.Close()
	for lifetime, want := range map[time.Duration]string{time.Hour: "x", 30 * time.Second: "xx"} {
		home := newHome(t, "", map[string]string{
			".aws/config": "[default]\ncredential_process = printf x >> '$HOME/runs'; " +
				`echo '{"AccessKeyId":"k","SecretAccessKey":"s","Expiration":"` +
				time.Now().Add(lifetime).Format(time.RFC3339) + `"}'`,
		})
		c := clientWith("HOME=" + home + " AWS_ENDPOINT_URL=" + server.URL)
		for range 2 {
			if _, err := read(t, c, "s3://b/x"); err != nil {
				t.Error(err)
			}
		}
		if runs, err := os.ReadFile(filepath.Join(home, "runs")); string(runs) != want {
			t.Errorf("lifetime %s: runs %q, %v", lifetime, runs, err)
		}
	}
}

func TestCABundle(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(mockAWS))
	defer server.Close()
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	home := newHome(t, "", map[string]string{"ca.pem": string(certificate)})
	for bundle, want := range map[string]string{
		"": "certificate", home + "/ca.pem": "<nil>", home + "/none": "AWS_CA_BUNDLE",
	} {
		_, err := read(t, clientWith("AWS_ENDPOINT_URL="+server.URL+" AWS_CA_BUNDLE="+bundle), "s3://b/x")
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v", bundle, err)
		}
	}
}

// The server's access rules also apply to the target of any redirect from the store or from a
// credential service.
func TestRedirectsObeyServerRules(t *testing.T) {
	var reached atomic.Int64
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reached.Add(1)
		mockAWS(w, r)
	}))
	defer other.Close()
	store := httptest.NewServer(http.RedirectHandler(other.URL+"/b/x", http.StatusTemporaryRedirect))
	defer store.Close()
	getenv := func(name string) string { return map[string]string{"AWS_ENDPOINT_URL": store.URL}[name] }
	allowList, err := external.AllowList([]string{"s3://b"})
	if err != nil {
		t.Fatal(err)
	}
	for _, access := range []external.Access{
		{Getenv: getenv, CheckIP: external.AllowAllBut(nil)}, {Getenv: getenv, CheckAddress: allowList},
	} {
		if _, err := read(t, s3.System.New(access), "s3://b/x"); !errors.Is(err, external.ErrNotAllowed) {
			t.Error(err)
		}
	}
	home := newHome(t, "", map[string]string{"jwt": "x"})
	c := clientWith("AWS_ENDPOINT_URL=" + store.URL + " AWS_ROLE_ARN=r AWS_WEB_IDENTITY_TOKEN_FILE=" + home + "/jwt")
	if _, err := read(t, c, "s3://b/x"); err == nil || reached.Load() > 0 {
		t.Errorf("%d requests followed a redirect: %v", reached.Load(), err)
	}
	if got, err := read(t, s3.System.New(external.Access{Getenv: getenv}), "s3://b/x"); got != "unsigned" {
		t.Errorf("without rules: %q, %v", got, err)
	}
}
