namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>Identifies a service on every platform.</summary>
/// <param name="Scope">A Compose project or a namespace; "" for none.</param>
internal readonly record struct ServiceKey(string Scope, string Name)
{
    /// <summary>The key as <c>scope/name</c>, the form that users write and that records store.</summary>
    public string Path => $"{Scope}/{Name}";
}
