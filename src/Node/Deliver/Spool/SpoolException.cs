namespace Weir.Node.Deliver.Spool;

/// <summary>The spool cannot be opened, because another process is using it, a newer version created it, or its
/// database belongs to another program. Also thrown for other databases of Weir that a newer version created.</summary>
public sealed class SpoolException(string message) : IOException(message);
