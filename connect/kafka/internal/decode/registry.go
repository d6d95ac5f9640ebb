package decode

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/lru"
)

// A schemaRef identifies a registered schema by either its ID or its GUID.
type schemaRef struct {
	id   int
	guid string
}

func (r schemaRef) String() string {
	if r.guid != "" {
		return r.guid
	}
	return strconv.Itoa(r.id)
}

func parseSchemaRef(text string) schemaRef {
	if id, err := strconv.Atoi(text); err == nil {
		return schemaRef{id: id}
	}
	return schemaRef{guid: text}
}

// cutSchemaRef returns the schema reference and the payload of a key or value. The schema is
// identified either by the first five bytes of the data or by a message header. For Protobuf, the
// payload starts with the message indexes in both cases. If there is no schema, the payload is the
// unchanged data.
func cutSchemaRef(data []byte, headers []kgo.RecordHeader, header string) (_ schemaRef, payload []byte, ok bool) {
	var frame sr.ConfluentHeader
	for _, h := range slices.Backward(headers) {
		if h.Key != header || data == nil {
			continue
		}
		if id, guid, indexes, err := frame.DecodeIDOrGUID(h.Value); err == nil {
			return schemaRef{id, guid}, slices.Concat(indexes, data), true
		}
	}
	if id, payload, err := frame.DecodeID(data); err == nil {
		return schemaRef{id: id}, payload, true
	}
	return schemaRef{}, data, false
}

// Limits on what is read from a registry.
const (
	maxReferences   = 256
	schemaCacheSize = 32 << 20
)

// A Registry reads and caches schemas from a Confluent-compatible schema registry. It is safe for
// concurrent use.
type Registry struct {
	url    string
	client *sr.Client

	mu      sync.Mutex
	schemas *lru.Cache[schemaRef, *registeredSchema]
}

// A registeredSchema is a schema together with the schemas that it refers to. It is immutable.
type registeredSchema struct {
	sr.Schema
	references []namedSchema // ordered so that each schema comes after the schemas that it refers to
	// parse returns a *avro.Schema or a protoreflect.FileDescriptor, depending on the schema type.
	parse func() (any, error)
}

type namedSchema struct{ name, text string }

// NewRegistry returns a registry client. The credentials are empty or have the form USER:PASSWORD.
func NewRegistry(url, credentials string, client *http.Client) *Registry {
	options := []sr.ClientOpt{sr.URLs(url), sr.HTTPClient(client), sr.UserAgent("rainsql")}
	if user, password, ok := strings.Cut(credentials, ":"); ok {
		options = append(options, sr.BasicAuth(user, password))
	}
	c, _ := sr.NewClient(options...) // fails only if there is no URL
	return &Registry{url: url, client: c, schemas: lru.New[schemaRef, *registeredSchema](schemaCacheSize)}
}

// Error codes of the registry.
const (
	subjectNotFound = 40401
	schemaNotFound  = 40403
)

func hasCode(err error, code int) bool {
	e, ok := errors.AsType[*sr.ResponseError](err)
	return ok && e.ErrorCode == code
}

// call sends a request to the registry and retries it if necessary.
func (r *Registry) call(ctx context.Context, request func() error) error {
	kind := errkind.BadInput
	err := external.Retry(ctx, func() (bool, error) {
		err := request()
		e, isResponse := errors.AsType[*sr.ResponseError](err)
		if errors.As(err, new(*net.OpError)) && !errors.Is(err, external.ErrNotAllowed) && r.hasResponded() ||
			isResponse && (e.StatusCode >= http.StatusInternalServerError ||
				e.StatusCode == http.StatusTooManyRequests) {
			kind, err = errkind.Unavailable, &external.TemporaryError{Err: err}
		}
		return false, err
	})
	if err == nil {
		return nil
	}
	return &connect.Error{
		File: r.url, Msg: fmt.Sprintf("cannot read from the schema registry: %.300v", err), Err: kind.Wrap(err),
		Hint: "check the registry's URL and credentials",
	}
}

// hasResponded reports whether the registry has ever returned a schema. If it has not, a connection
// error probably means that the URL is wrong, so the error is not retried.
func (r *Registry) hasResponded() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.schemas.Cost() > 0
}

func (r *Registry) find(ctx context.Context, ref schemaRef) (*registeredSchema, error) {
	r.mu.Lock()
	s, ok := r.schemas.Get(ref)
	r.mu.Unlock()
	if ok {
		return s, nil
	}
	s = &registeredSchema{}
	err := r.call(ctx, func() (err error) {
		if ref.guid == "" {
			s.Schema, err = r.client.SchemaByID(ctx, ref.id)
			return err
		}
		found, err := r.client.SchemaByGUID(ctx, ref.guid)
		s.Schema = found.Schema
		return err
	})
	if hasCode(err, schemaNotFound) {
		return nil, invalidf("schema %v is not in the registry", ref)
	}
	if err == nil {
		err = r.addReferences(ctx, s, s.References, map[string]bool{})
	}
	if err != nil {
		return nil, err
	}
	s.parse = sync.OnceValues(func() (any, error) {
		if s.Type == sr.TypeProtobuf {
			return parseProtobuf(s)
		}
		return parseAvro(s)
	})
	size := len(s.Schema.Schema) + 1
	for _, other := range s.references {
		size += len(other.text)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.schemas.Add(ref, s, int64(size))
	return s, nil
}

func (r *Registry) addReferences(
	ctx context.Context, to *registeredSchema, references []sr.SchemaReference, seen map[string]bool,
) error {
	for _, ref := range references {
		if seen[ref.Name] {
			continue
		}
		if seen[ref.Name] = true; len(seen) > maxReferences {
			return &connect.Error{
				File: r.url, Msg: fmt.Sprintf("a schema has more than %d references", maxReferences),
				Hint: "merge some of the referenced schemas",
			}
		}
		var found sr.SubjectSchema
		err := r.call(ctx, func() (err error) {
			found, err = r.client.SchemaByVersion(sr.WithParams(ctx, sr.ShowDeleted), ref.Subject, ref.Version)
			return err
		})
		if err == nil {
			err = r.addReferences(ctx, to, found.References, seen)
		}
		if err != nil {
			return err
		}
		to.references = append(to.references, namedSchema{ref.Name, found.Schema.Schema})
	}
	return nil
}

// latestOfTopic returns the latest schema for the values of a topic, if it has one.
func (r *Registry) latestOfTopic(ctx context.Context, topic string) (_ schemaRef, ok bool, _ error) {
	var found sr.SubjectSchema
	err := r.call(ctx, func() (err error) {
		found, err = r.client.SchemaByVersion(ctx, topic+"-value", -1)
		return err
	})
	if hasCode(err, subjectNotFound) {
		return schemaRef{}, false, nil
	}
	return schemaRef{id: found.ID}, err == nil, err
}
