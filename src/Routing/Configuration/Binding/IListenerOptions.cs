namespace Weir.Routing.Configuration.Binding;

/// <summary>The options of a component, or of a block in it, that open a port. The configuration checks read their
/// address.</summary>
internal interface IListenerOptions
{
    ListenerArguments Listener { get; }
}

/// <summary>The names of the arguments that set a listener's address and port.</summary>
/// <param name="Port">Null if the address is <c>host:port</c>.</param>
internal sealed record ListenerArguments(string Address, string? Port = null, bool IsUdp = false);
