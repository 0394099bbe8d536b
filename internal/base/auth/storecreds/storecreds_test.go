package storecreds

import (
	"maps"
	"strings"
	"testing"
)

func TestInherited(t *testing.T) {
	const (
		awsKeys     = "AWS_ACCESS_KEY_ID=w AWS_SECRET_ACCESS_KEY=w AWS_SESSION_TOKEN=w "
		awsWeb      = "AWS_WEB_IDENTITY_TOKEN_FILE=w AWS_ROLE_ARN=w AWS_ROLE_SESSION_NAME=w "
		awsPod      = "AWS_CONTAINER_CREDENTIALS_FULL_URI=w AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=w "
		awsPlace    = "AWS_REGION=w AWS_ENDPOINT_URL=w AWS_ACCOUNT_ID_ENDPOINT_MODE=w "
		awsFiles    = "AWS_CONFIG_FILE=w AWS_SHARED_CREDENTIALS_FILE=w "
		aws         = awsKeys + awsWeb + awsPod + awsPlace + awsFiles + "AWS_PROFILE=w AWS_ACCOUNT_ID=w "
		awsClosed   = "AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true "
		google      = "GOOGLE_APPLICATION_CREDENTIALS=w GOOGLE_CLOUD_QUOTA_PROJECT=w CLOUDSDK_AUTH_ACCESS_TOKEN=w "
		azurePlace  = "AZURE_STORAGE_ACCOUNT=w AZURE_TENANT_ID=w "
		azureLogin  = "AZURE_CLIENT_ID=w AZURE_CLIENT_SECRET=w AZURE_FEDERATED_TOKEN_FILE=w "
		azure       = azurePlace + azureLogin + "AZURE_STORAGE_KEY=w AZURE_STORAGE_SAS_TOKEN=w "
		azureText   = "AZURE_STORAGE_CONNECTION_STRING=AccountName=w;AccountKey=w;BlobEndpoint=http://w/w "
		azureClosed = "AZURE_TOKEN_CREDENTIALS=EnvironmentCredential "
	)
	for name, c := range map[string]struct{ worker, job, inherited string }{
		"no credentials": {aws + google + azure, "AWS_REGION=j MODEL=j AWS_SESSION_TOKEN=", aws + google + azure},
		"the same ones":  {aws, "AWS_ACCESS_KEY_ID=w AWS_SECRET_ACCESS_KEY=w", aws},

		"keys":           {aws + google + azure, "AWS_ACCESS_KEY_ID=j AWS_SECRET_ACCESS_KEY=j", awsPlace + awsFiles + google + azure},
		"older names":    {aws, "AWS_ACCESS_KEY=j AWS_SECRET_KEY=j", awsPlace + awsFiles},
		"half a key":     {aws, "AWS_ACCESS_KEY_ID=j", awsPlace + awsClosed},
		"web identity":   {aws, "AWS_WEB_IDENTITY_TOKEN_FILE=j", awsPlace + awsFiles},
		"profile":        {aws, "AWS_PROFILE=j", awsPlace + awsFiles + awsPod},
		"file":           {aws, "AWS_SHARED_CREDENTIALS_FILE=j", awsPlace + awsClosed},
		"container":      {aws, "AWS_CONTAINER_CREDENTIALS_FULL_URI=j", awsPlace + awsClosed},
		"role":           {awsWeb, "AWS_ROLE_ARN=j", awsWeb},
		"endpoint":       {awsKeys, "AWS_ENDPOINT_URL=j", awsKeys},
		"endpoint of S3": {awsWeb, "AWS_ENDPOINT_URL_S3=j", awsWeb},
		"all endpoints":  {awsWeb, "AWS_ENDPOINT_URL=j", "AWS_EC2_METADATA_DISABLED=true"},
		"fixed STS":      {awsWeb + "AWS_ENDPOINT_URL_STS=w", "AWS_ENDPOINT_URL=j", awsWeb + "AWS_ENDPOINT_URL_STS=w"},
		"other STS":      {awsWeb + "AWS_ENDPOINT_URL_STS=w", "AWS_ENDPOINT_URL_STS=j", "AWS_EC2_METADATA_DISABLED=true"},

		"key file": {google + aws, "GOOGLE_APPLICATION_CREDENTIALS=j", aws},
		"login":    {google, "CLOUDSDK_CONFIG=j", "NO_GCE_CHECK=true"},

		"SAS":               {azure + aws, "AZURE_STORAGE_SAS_TOKEN=j", azurePlace + azureClosed + aws},
		"certificate":       {azure, "AZURE_CLIENT_CERTIFICATE_PATH=j", azurePlace + azureClosed},
		"federated token":   {azure, "AZURE_FEDERATED_TOKEN_FILE=j", azurePlace + "AZURE_TOKEN_CREDENTIALS=WorkloadIdentityCredential"},
		"identity endpoint": {azure + "IDENTITY_HEADER=w", "IDENTITY_ENDPOINT=j", azurePlace + "AZURE_TOKEN_CREDENTIALS=ManagedIdentityCredential"},
		"client":            {azure, "AZURE_CLIENT_ID=j", azure},
		"other account":     {azure, "AZURE_STORAGE_ACCOUNT=j", azurePlace + azureLogin},
		"authority":         {azureLogin, "AZURE_AUTHORITY_HOST=j", "AZURE_CLIENT_ID=w"},
		"SAS for a string": {azureText, "AZURE_STORAGE_SAS_TOKEN=j",
			azureClosed + "AZURE_STORAGE_CONNECTION_STRING=AccountName=w;BlobEndpoint=http://w/w;SharedAccessSignature=j"},
		"secret for a string":      {azureText, "AZURE_CLIENT_SECRET=j", azureClosed + "AZURE_STORAGE_ACCOUNT=w"},
		"account against a string": {azureText, "AZURE_STORAGE_ACCOUNT=j AZURE_STORAGE_KEY=j", azureClosed},
	} {
		job := strings.Fields(c.job)
		got, want := ByName(append(Inherited(strings.Fields(c.worker), job), job...)), ByName(append(strings.Fields(c.inherited), job...))
		if !maps.Equal(got, want) {
			t.Errorf("%s: the job has\n%v, want\n%v", name, got, want)
		}
	}
}
