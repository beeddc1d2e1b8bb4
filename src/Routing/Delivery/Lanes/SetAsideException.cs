namespace Weir.Routing.Delivery.Lanes;

/// <summary>Entries of set-aside streams cannot be stored now, so their lane waits. Nothing has changed.</summary>
internal sealed class SetAsideException(string message, Exception? cause = null) : IOException(message, cause);
