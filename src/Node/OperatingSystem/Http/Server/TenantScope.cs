namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>A feature of a request whose caller may see only these tenants. Other requests do not have it.</summary>
internal sealed record TenantScope(IReadOnlySet<string> Tenants);
