package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// parseStandardKeys decodes the secrets of the Standard Webhooks specification. Several,
// separated by white space, allow a rotation.
func parseStandardKeys(text string) (keys [][]byte, ok bool) {
	for field := range strings.FieldsSeq(text) {
		encoded, prefixed := strings.CutPrefix(field, "whsec_")
		key, err := base64.StdEncoding.DecodeString(encoded)
		if !prefixed || err != nil || len(key) < 24 || len(key) > 64 {
			return nil, false
		}
		keys = append(keys, key)
	}
	return keys, true
}

// sign adds the signature that belongs in the headers or URL of req, if e has a key.
// Feishu's is part of the body.
func (e *Endpoint) sign(req *http.Request, id string, body []byte, now time.Time) {
	switch {
	case len(e.standardKeys) > 0:
		timestamp := strconv.FormatInt(now.Unix(), 10)
		var signatures []string
		for _, key := range e.standardKeys {
			signatures = append(signatures, "v1,"+mac(key, id+"."+timestamp+"."+string(body)))
		}
		req.Header.Set("Webhook-Id", id)
		req.Header.Set("Webhook-Timestamp", timestamp)
		req.Header.Set("Webhook-Signature", strings.Join(signatures, " "))

	case e.name == DingTalk && e.botSecret != "":
		timestamp := strconv.FormatInt(now.UnixMilli(), 10)
		query := req.URL.Query()
		query.Set("timestamp", timestamp)
		query.Set("sign", mac([]byte(e.botSecret), timestamp+"\n"+e.botSecret))
		req.URL.RawQuery = query.Encode()
	}
}

// feishuSignature signs the empty string, with the timestamp as part of the key.
func feishuSignature(secret, timestamp string) string {
	return mac([]byte(timestamp+"\n"+secret), "")
}

// mac returns the HMAC-SHA256 of text in base64.
func mac(key []byte, text string) string {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return base64.StdEncoding.EncodeToString(h.Sum(nil))
}
