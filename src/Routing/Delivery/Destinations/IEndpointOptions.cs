namespace Weir.Routing.Delivery.Destinations;

/// <summary>The options that all endpoints have in common.</summary>
public interface IEndpointOptions
{
    /// <summary>URL for pushes. It is used unchanged, with its path.</summary>
    string Url { get; }

    /// <summary>Name of the endpoint in the spool and in metrics. When it is empty, URL and tenant identify it.
    /// Endpoints that share both are numbered.</summary>
    string Name { get; }

    /// <summary>Tenant of entries that have none; "" for none.</summary>
    string TenantId { get; }

    /// <summary>Whether Weir checks that successful responses come from a real receiver, and not from a site that
    /// accepts anything.</summary>
    bool VerifyReceiver => true;
}
