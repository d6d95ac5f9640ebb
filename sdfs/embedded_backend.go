package sdfs

// Backend returns the store's backend, so that a second Store can wrap it, as tests do. The backend
// is valid until this store is closed.
func (e *EmbeddedStore) Backend() Backend { return e.local }
