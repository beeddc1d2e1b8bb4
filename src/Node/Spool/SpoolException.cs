namespace Weir.Node.Spool;

/// <summary>The spool cannot be opened, because another process is using it or a newer version created it.</summary>
public sealed class SpoolException(string message) : IOException(message);
