package s3

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestCredentials(t *testing.T) {
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, ".aws"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"credentials": "[default]\naws_access_key_id = file\naws_secret_access_key=s=1\n\n[half]\naws_access_key_id = x\n",
		"config": "# as aws configure writes it\n[default]\nregion = eu-west-1\n[profile work]\nregion = us-west-2\ns3 =\n  region = wrong\n" +
			"credential_process = printf '{\"Version\":1,\"AccessKeyId\":\"told\",\"SecretAccessKey\":\"s\",\"SessionToken\":\"t\"}'\n" +
			"[profile broken]\ncredential_process = echo s3cret; echo no such login >&2; exit 1\n[profile sso]\nsso_session = x\n" +
			"[profile silent]\ncredential_process = echo '{}'\n[profile tabs]\nregion = eu-north-1\ns3 =\n\tregion = wrong\n[sso-session tabs]\nregion = wrong\n",
	} {
		if err := os.WriteFile(filepath.Join(home, ".aws", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, tt := range map[string]struct {
		env                map[string]string
		key, secret, token string
		region, wrong      string
	}{
		"environment":         {env: map[string]string{"HOME": home, "AWS_ACCESS_KEY_ID": "env", "AWS_SECRET_ACCESS_KEY": "e", "AWS_SESSION_TOKEN": "t"}, key: "env", secret: "e", token: "t", region: "eu-west-1"},
		"file":                {env: map[string]string{"HOME": home}, key: "file", secret: "s=1", region: "eu-west-1"},
		"program":             {env: map[string]string{"HOME": home, "AWS_PROFILE": "work"}, key: "told", secret: "s", token: "t", region: "us-west-2"},
		"no profile":          {env: map[string]string{"HOME": home, "AWS_PROFILE": "none"}},
		"half an environment": {env: map[string]string{"HOME": home, "AWS_ACCESS_KEY_ID": "env"}, key: "file", secret: "s=1"},
		"no keys told":        {env: map[string]string{"HOME": home, "AWS_PROFILE": "silent"}, wrong: "it has not answered with keys in JSON"},
		"other sections":      {env: map[string]string{"HOME": home, "AWS_PROFILE": "tabs"}, region: "eu-north-1"},
		"no home":             {env: map[string]string{}},
		"half":                {env: map[string]string{"HOME": home, "AWS_PROFILE": "half"}},
		"broken":              {env: map[string]string{"HOME": home, "AWS_PROFILE": "broken"}, wrong: "no such login"},
		"sso":                 {env: map[string]string{"HOME": home, "AWS_PROFILE": "sso"}, wrong: "export-credentials --profile sso"},
	} {
		c := &credentials{getenv: func(name string) string { return tt.env[name] }}
		got, err := c.find(t.Context())
		if got.AccessKeyID != tt.key || got.SecretAccessKey != tt.secret || got.SessionToken != tt.token || (err != nil) != (tt.wrong != "") {
			t.Errorf("%s: %v, %v", name, got, err)
		}
		if err != nil && (!strings.Contains(err.Error(), tt.wrong) || strings.Contains(err.Error(), "s3cret")) {
			t.Errorf("%s: %v", name, err)
		}
		if region := c.setting("region"); region != tt.region && tt.region != "" {
			t.Errorf("%s: region %q", name, region)
		}
	}
}

// TestKeysExpire: a program is asked again for keys that end soon.
func TestKeysExpire(t *testing.T) {
	for expiration, want := range map[string]int{
		"": 1, `,"Expiration":"` + time.Now().Add(time.Hour).Format(time.RFC3339) + `"`: 1, `,"Expiration":"` + time.Now().Add(30*time.Second).Format(time.RFC3339) + `"`: 2,
	} {
		folder := t.TempDir()
		asked := filepath.Join(folder, "asked")
		config := "[default]\ncredential_process = printf x >> '" + asked + `'; echo '{"AccessKeyId":"k","SecretAccessKey":"s"` + expiration + "}'\n"
		if err := os.WriteFile(filepath.Join(folder, "config"), []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}
		c := &credentials{getenv: func(name string) string {
			return map[string]string{"AWS_CONFIG_FILE": filepath.Join(folder, "config")}[name]
		}}
		for range 2 {
			if got, err := c.find(t.Context()); err != nil || got.AccessKeyID != "k" {
				t.Errorf("%s: %v, %v", expiration, got.AccessKeyID, err)
			}
		}
		if times, err := os.ReadFile(asked); err != nil || len(times) != want {
			t.Errorf("%s: asked %d times, not %d: %v", expiration, len(times), want, err)
		}
	}
}
