// Package localjobs runs continuous jobs, including those of materialized views, in the process of
// 'rainsql serve'. Names, limits, file conflicts and the retry backoff are the same as on a
// cluster.
//
// # Files
//
// Each job has a random key. The embedded store holds the job's definition in
// system/jobs/local/KEY.json, and its checkpoint and state in system/jobs/local/KEY/. A key is
// never reused, so a query that is reading a dropped view cannot mistake a later job's state for
// the view's state. A job exists as long as its definition does. State without a definition is left
// over from an interrupted DROP, and is removed when the jobs are next loaded.
//
// Opening the store locks out other processes, so a server without jobs must not open it at
// startup. An empty file named JOBS in the store's directory therefore indicates that there may be
// jobs. It is written before the first definition and removed after the last one. If the file is
// missing, the jobs are loaded by the first statement that needs them.
//
// # Relative paths
//
// A job records the server's working directory. If the server is restarted elsewhere, a job that
// uses a relative local path fails until the server runs in the original directory again.
package localjobs
