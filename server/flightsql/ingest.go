package flightsql

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/server/flightsql/messages"
	"github.com/rainsql/rainsql/server/session"
)

// ingest writes the batches that a client sends to a table and returns the row count. The batches
// are staged in a file in the store and then inserted by a single statement.
func (s *server) ingest(
	c caller, stream grpc.ServerStream, cmd command, first *messages.FlightData,
) (rows int64, err error) {
	var q messages.Ingest
	if err := cmd.decode(&q); err != nil {
		return 0, err
	}
	if !isCatalog(q.Catalog) || q.Table == "" {
		return 0, invalid("the target must be a named table in catalog %s", catalogName)
	}
	ctx := stream.Context()
	if err := session.RequireWriter(ctx); err != nil {
		return 0, err
	}
	release, err := s.access.Memory().ReserveQueued(ctx, "upload", session.UploadMemory(-1))
	if err != nil {
		return 0, err
	}
	defer release()
	session, done, err := s.open(ctx, c)
	if err != nil {
		return 0, err
	}
	defer func() { err = done(err) }()
	into, err := beginInsert(ctx, session, q)
	if err != nil {
		return 0, err
	}
	name := "unfinished-copies/" + rand.Text() + ".arrows"
	file, err := session.StoreFile(ctx, name)
	if err != nil {
		return 0, err
	}
	if err := copyStream(file, stream, first); err != nil {
		return 0, errors.Join(err, file.Abort())
	}
	if err := file.Commit(ctx); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, session.RemoveStored(context.WithoutCancel(ctx), name)) }()
	query := " SELECT * FROM '" + name + "'"
	if strings.HasPrefix(into, "INSERT") { // match the columns by name
		columns, err := session.Schema(ctx, query)
		if err != nil {
			return 0, err
		}
		names := columns.Names()
		for i := range names {
			names[i] = quoteName(names[i])
		}
		into += " (" + strings.Join(names, ", ") + ")"
	}
	return s.update(c, stream, into+query)
}

func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// beginInsert returns the part of the CREATE TABLE or INSERT statement that precedes the source
// query.
func beginInsert(ctx context.Context, session *engine.Session, q messages.Ingest) (string, error) {
	tables, err := session.UserTables(ctx, false)
	if err != nil {
		return "", err
	}
	schema, create := analyze.PublicSchema, "TABLE "
	if q.Temporary {
		schema, create = "pg_temp", "TEMP TABLE "
	} else if q.Schema != nil && *q.Schema != "" {
		schema = *q.Schema
	}
	exists := slices.ContainsFunc(tables, func(t pgcatalog.UserTable) bool {
		return t.Name == q.Table && (t.Schema == schema || t.Temporary && q.Temporary)
	})
	name := quoteName(schema) + "." + quoteName(q.Table)
	switch {
	case !exists && q.Definition.IfNotExist == messages.FailIfMissing:
		return "", status.Errorf(codes.NotFound, "table %s does not exist", name)
	case !exists:
		return "CREATE " + create + name + " AS", nil
	case q.Definition.IfExists == messages.AppendToTable:
		return "INSERT INTO " + name, nil
	case q.Definition.IfExists == messages.ReplaceTable:
		return "CREATE OR REPLACE " + create + name + " AS", nil
	}
	return "", status.Errorf(codes.AlreadyExists, "table %s already exists", name)
}

// copyStream writes m and the client's remaining messages in the Arrow IPC stream format.
func copyStream(to io.Writer, stream grpc.ServerStream, m *messages.FlightData) error {
	for {
		if len(m.DataHeader) > 0 {
			padding := -len(m.DataHeader) & 7
			head := binary.LittleEndian.AppendUint32([]byte{0xff, 0xff, 0xff, 0xff}, uint32(len(m.DataHeader)+padding))
			for _, part := range [][]byte{head, m.DataHeader, make([]byte, padding), m.DataBody} {
				if _, err := to.Write(part); err != nil {
					return err
				}
			}
		}
		m = &messages.FlightData{}
		if err := stream.RecvMsg(m); errors.Is(err, io.EOF) {
			_, err := to.Write([]byte{0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0}) // end-of-stream marker
			return err
		} else if err != nil {
			return err
		}
	}
}
