namespace Weir.Node.Collect.Docker;

/// <summary>The fields of <c>docker network ls</c> that Weir uses.</summary>
public sealed record ListedNetwork(
    string Id, string Name, string Scope = "", bool Internal = false, bool Ingress = false,
    IDictionary<string, string>? Labels = null);
