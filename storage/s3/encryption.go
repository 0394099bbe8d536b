package s3

import (
	"cmp"
	"net/url"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"fletch/fault"
)

// encryption is the server-side encryption of new objects. The zero value leaves it to the bucket.
type encryption struct {
	algorithm types.ServerSideEncryption
	key       *string // the ID of a KMS key, which is no secret
}

// algorithms has the values of the option encryption, which are those of Iceberg's s3.sse.type.
var algorithms = map[string]types.ServerSideEncryption{
	"":         "",
	"s3":       types.ServerSideEncryptionAes256,
	"kms":      types.ServerSideEncryptionAwsKms,
	"dsse-kms": types.ServerSideEncryptionAwsKmsDsse,
}

func encryptionOf(options url.Values) (encryption, error) {
	kind, key := options.Get("encryption"), options.Get("kms_key")
	algorithm, known := algorithms[kind]
	switch {
	case !known:
		return encryption{}, fault.Permanentf("the option encryption is %.20q: give s3, kms or dsse-kms", kind)
	case key == "":
		return encryption{algorithm: algorithm}, nil
	case kind == "s3":
		return encryption{}, fault.Permanentf("encryption=s3 uses the store's own key: leave out kms_key, or give encryption=kms")
	}
	return encryption{cmp.Or(algorithm, types.ServerSideEncryptionAwsKms), &key}, nil
}
