namespace Weir.Node.Deliver.Store.Parts;

/// <summary>The store has no open file at present. A later attempt can succeed.</summary>
internal sealed class StoreClosedException() : IOException("the store is not open: run weir status on its node");
