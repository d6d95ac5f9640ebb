package s3

import (
	"cmp"
	"crypto/sha1" //nolint:gosec // the AWS CLI uses it to name token files
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/logincreds"
	"github.com/aws/aws-sdk-go-v2/credentials/ssocreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/signin"
	"github.com/aws/aws-sdk-go-v2/service/sso"
	"github.com/aws/aws-sdk-go-v2/service/ssooidc"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/rainsql/rainsql/connect"
)

// credentialChain selects one of the SDK's credential providers, in the same order as the SDK's
// default chain. Unlike that chain, it uses instance metadata only if explicitly enabled.
type credentialChain struct {
	*settings
	// The trusted field is the HTTP client for the endpoints named in the settings. The restricted
	// field is the client for all other requests, and applies the server's access rules. Neither
	// client follows redirects.
	trusted, restricted *http.Client
}

// provider returns the credential provider, or nil if there are no credentials and requests should
// be unsigned.
func (c credentialChain) provider() (p aws.CredentialsProvider, err error) {
	switch keys, tokenFile := c.environmentKeys(), c.getenv("AWS_WEB_IDENTITY_TOKEN_FILE"); {
	case keys.HasKeys():
		p = credentials.StaticCredentialsProvider{Value: keys}
	case tokenFile != "":
		p, err = c.webIdentity(tokenFile, c.getenv("AWS_ROLE_ARN"), c.getenv("AWS_ROLE_SESSION_NAME"))
	default:
		p, err = c.fromProfile(&c.profile)
	}
	if p == nil || err != nil {
		return nil, credentialsError(err)
	}
	return cached(p), nil
}

func cached(p aws.CredentialsProvider) aws.CredentialsProvider {
	return aws.NewCredentialsCache(p, func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute })
}

// credentialsError returns a user-facing error. It does not wrap err, because a missing token file
// must not be mistaken for a missing object.
func credentialsError(err error) error {
	if err == nil {
		return nil
	}
	return &connect.Error{Msg: "cannot get AWS credentials: " + err.Error(), Err: fs.ErrPermission}
}

func (s *settings) environmentKeys() aws.Credentials {
	return aws.Credentials{
		AccessKeyID:     cmp.Or(s.getenv("AWS_ACCESS_KEY_ID"), s.getenv("AWS_ACCESS_KEY")),
		SecretAccessKey: cmp.Or(s.getenv("AWS_SECRET_ACCESS_KEY"), s.getenv("AWS_SECRET_KEY")),
		SessionToken:    s.getenv("AWS_SESSION_TOKEN"),
	}
}

func (c credentialChain) fromProfile(profile *config.SharedConfig) (p aws.CredentialsProvider, err error) {
	switch {
	case profile.Source != nil:
		p, err = c.fromProfile(profile.Source)
	case profile.Credentials.HasKeys():
		p = credentials.StaticCredentialsProvider{Value: profile.Credentials}
	case profile.CredentialSource != "":
		p, err = c.fromSource(profile.CredentialSource)
	case profile.WebIdentityTokenFile != "":
		return c.webIdentity(profile.WebIdentityTokenFile, profile.RoleARN, profile.RoleSessionName)
	case profile.CredentialProcess != "":
		// check this before SSO, since helpers such as aws-vault set both in one profile
		p = credentialProcess(profile.CredentialProcess)
	case profile.SSOSession != nil, profile.SSOStartURL != "":
		p, err = c.singleSignOn(profile)
	case profile.LoginSession != "":
		p, err = c.consoleLogin(profile.LoginSession)
	case c.containerURL() != "":
		p, err = c.container()
	case strings.EqualFold(c.getenv("AWS_EC2_METADATA_DISABLED"), "false"):
		p, err = c.instanceMetadata()
	}
	if err != nil || profile.RoleARN == "" {
		return p, err
	}
	return c.assumeRole(profile, p)
}

func (c credentialChain) fromSource(source string) (aws.CredentialsProvider, error) {
	switch source {
	case "Environment":
		return credentials.StaticCredentialsProvider{Value: c.environmentKeys()}, nil
	case "EcsContainer":
		return c.container()
	case "Ec2InstanceMetadata":
		return c.instanceMetadata()
	}
	return nil, fmt.Errorf("credential_source %q must be Environment, EcsContainer or Ec2InstanceMetadata", source)
}

// service returns the configured endpoint of a service, if any, and the HTTP client for it.
func (c credentialChain) service(name string) (*string, *http.Client) {
	if endpoint := c.endpoint(name); endpoint != "" {
		return &endpoint, c.trusted
	}
	return nil, c.restricted
}

func (c credentialChain) sts(source aws.CredentialsProvider) *sts.Client {
	o := sts.Options{Region: c.region(), Credentials: source}
	o.BaseEndpoint, o.HTTPClient = c.service("sts")
	return sts.New(o)
}

func (c credentialChain) assumeRole(
	profile *config.SharedConfig, source aws.CredentialsProvider,
) (aws.CredentialsProvider, error) {
	switch {
	case source == nil:
		return nil, fmt.Errorf("profile %q has role_arn, but neither source_profile nor credential_source",
			profile.Profile)
	case profile.MFASerial != "":
		return nil, fmt.Errorf(`profile %q requires an MFA code; run: eval "$(aws configure export-credentials --format env)"`,
			profile.Profile)
	}
	return stscreds.NewAssumeRoleProvider(c.sts(cached(source)), profile.RoleARN, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = profile.RoleSessionName
		if profile.RoleDurationSeconds != nil {
			o.Duration = max(*profile.RoleDurationSeconds, stscreds.DefaultDuration)
		}
		if profile.ExternalID != "" {
			o.ExternalID = &profile.ExternalID
		}
	}), nil
}

func (c credentialChain) webIdentity(tokenFile, role, session string) (aws.CredentialsProvider, error) {
	if role == "" {
		return nil, errors.New("AWS_WEB_IDENTITY_TOKEN_FILE requires AWS_ROLE_ARN")
	}
	return stscreds.NewWebIdentityRoleProvider(c.sts(nil), role, stscreds.IdentityTokenFile(tokenFile),
		func(o *stscreds.WebIdentityRoleOptions) { o.RoleSessionName = session }), nil
}

var errNoHome = errors.New("HOME is not set, so the cached login cannot be found")

func (c credentialChain) singleSignOn(profile *config.SharedConfig) (aws.CredentialsProvider, error) {
	key, region, startURL := profile.SSOStartURL, profile.SSORegion, profile.SSOStartURL
	if s := profile.SSOSession; s != nil {
		key, region, startURL = s.Name, s.SSORegion, s.SSOStartURL
	}
	tokenFile := c.inAWSDirectory(fmt.Sprintf("sso/cache/%x.json", sha1.Sum([]byte(key)))) //nolint:gosec // a file name
	if tokenFile == "" {
		return nil, errNoHome
	}
	portal, oidc := sso.Options{Region: region}, ssooidc.Options{Region: region}
	portal.BaseEndpoint, portal.HTTPClient = c.service("sso")
	oidc.BaseEndpoint, oidc.HTTPClient = c.service("sso_oidc")
	return ssocreds.New(sso.New(portal), profile.SSOAccountID, profile.SSORoleName, startURL,
		func(o *ssocreds.Options) {
			o.CachedTokenFilepath = tokenFile
			if profile.SSOSession != nil {
				o.SSOTokenProvider = ssocreds.NewSSOTokenProvider(ssooidc.New(oidc), tokenFile)
			}
		}), nil
}

// consoleLogin returns a provider for the session created by `aws login`.
func (c credentialChain) consoleLogin(session string) (aws.CredentialsProvider, error) {
	directory := cmp.Or(c.getenv("AWS_LOGIN_CACHE_DIRECTORY"), c.inAWSDirectory("login/cache"))
	if directory == "" {
		return nil, errNoHome
	}
	tokenFile, err := logincreds.StandardCachedTokenFilepath(session, directory)
	o := signin.Options{Region: c.region()}
	o.BaseEndpoint, o.HTTPClient = c.service("signin")
	return logincreds.New(signin.New(o), tokenFile, func(o *logincreds.Options) { o.RestrictPermissions = true }), err
}

func (c credentialChain) containerURL() string {
	if path := c.getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); path != "" {
		return "http://169.254.170.2" + path
	}
	return c.getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
}

// container returns a provider for the credential endpoint of ECS or EKS Pod Identity.
func (c credentialChain) container() (aws.CredentialsProvider, error) {
	u, err := url.Parse(c.containerURL())
	if err != nil || u.Scheme != "https" && !isContainerHost(u.Hostname()) {
		return nil, errors.New("AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, a loopback address, " +
			"or the ECS or EKS address")
	}
	return endpointcreds.New(u.String(), func(o *endpointcreds.Options) {
		o.HTTPClient, o.AuthorizationToken = c.trusted, c.getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN")
		if file := c.getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); file != "" {
			o.AuthorizationTokenProvider = endpointcreds.TokenProviderFunc(func() (string, error) {
				token, err := os.ReadFile(file)
				return strings.TrimSpace(string(token)), err
			})
		}
	}), nil
}

func isContainerHost(host string) bool {
	ip, _ := netip.ParseAddr(host)
	return ip.IsLoopback() || host == "localhost" || host == "169.254.170.2" || host == "169.254.170.23" ||
		host == "fd00:ec2::23"
}

func (c credentialChain) instanceMetadata() (aws.CredentialsProvider, error) {
	if strings.EqualFold(c.getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		return nil, errors.New("the profile requires instance metadata, which is disabled by AWS_EC2_METADATA_DISABLED")
	}
	standard := "http://169.254.169.254"
	if strings.EqualFold(c.getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"), "IPv6") ||
		c.profile.EC2IMDSEndpointMode == imds.EndpointModeStateIPv6 {
		standard = "http://[fd00:ec2::254]"
	}
	// Set the endpoint and state explicitly, or the SDK would read them from the process
	// environment.
	client := imds.New(imds.Options{
		Endpoint:          cmp.Or(c.getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), c.profile.EC2IMDSEndpoint, standard),
		ClientEnableState: imds.ClientEnabled, EnableFallback: aws.FalseTernary, HTTPClient: c.trusted,
	})
	return ec2rolecreds.New(func(o *ec2rolecreds.Options) { o.Client = client }), nil
}
