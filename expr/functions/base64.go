package functions

import (
	"encoding/base64"
	"fmt"
	"strings"
)

func base64Functions() []*Entry {
	encode := appendText(2, base64.StdEncoding.AppendEncode)
	return []*Entry{
		newEntry("to_base64", "encodes a string or BYTES in base64", "to_base64('rain')", "cmFpbg==").alias("base64").
			addOverload("STRING -> STRING", encode).addOverload("BYTES -> STRING", encode),
		newEntry("from_base64", "decodes base64 to BYTES; also accepts the URL alphabet and missing padding",
			"decode(from_base64('cmFpbg=='))", "rain").
			addFailingOverload("STRING -> BYTES", tryUnaryKernel(textIn, bytesOut, decodeBase64)),
	}
}

func decodeBase64(s string) ([]byte, error) {
	encoding := base64.StdEncoding
	if strings.ContainsAny(s, "-_") {
		encoding = base64.URLEncoding
	}
	if !strings.Contains(s, "=") {
		encoding = encoding.WithPadding(base64.NoPadding)
	}
	b, err := encoding.DecodeString(s)
	if err != nil {
		return nil, fmt.Errorf("invalid base64: %w", err)
	}
	return b, nil
}
