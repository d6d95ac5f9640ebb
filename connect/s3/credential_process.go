package s3

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
)

// credentialProcess is the command in a profile's credential_process setting. The SDK's provider is
// not used because it includes the secret output in errors and passes the query's standard input to
// the command.
type credentialProcess string

// maxProcessTime is long enough for an interactive login in a browser.
const maxProcessTime = 5 * time.Minute

// Retrieve implements aws.CredentialsProvider.
func (command credentialProcess) Retrieve(ctx context.Context) (aws.Credentials, error) {
	ctx, cancel := context.WithTimeout(ctx, maxProcessTime)
	defer cancel()
	cmd, err := processcreds.DefaultNewCommandBuilder{Args: []string{string(command)}}.NewCommand(ctx)
	if err != nil {
		return aws.Credentials{}, err
	}
	cmd.Stdin, cmd.Stderr = nil, os.Stderr // stderr may contain secrets, so a server must not send it to clients
	output, err := cmd.Output()
	var keys processcreds.CredentialProcessResponse
	if err == nil && (json.Unmarshal(output, &keys) != nil || keys.AccessKeyID == "") {
		err = errors.New("its output is not valid JSON credentials")
	}
	if err != nil {
		return aws.Credentials{}, fmt.Errorf("credential_process failed: %w", err)
	}
	return aws.Credentials{
		AccessKeyID: keys.AccessKeyID, SecretAccessKey: keys.SecretAccessKey, SessionToken: keys.SessionToken,
		CanExpire: keys.Expiration != nil, Expires: aws.ToTime(keys.Expiration),
	}, nil
}
