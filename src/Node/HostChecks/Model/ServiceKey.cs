namespace Weir.Node.HostChecks.Model;

/// <summary>Identifies a service on every platform.</summary>
/// <param name="Scope">A Compose project or a namespace; "" for none.</param>
internal readonly record struct ServiceKey(string Scope, string Name)
{
    /// <summary>As users write it, and as records store it.</summary>
    public string Path => $"{Scope}/{Name}";
}
