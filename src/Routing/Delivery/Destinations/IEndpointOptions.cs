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

    /// <summary>Label selector, such as <c>{kind="audit"}</c>. The endpoint gets only the streams or series that it
    /// selects, by their labels with <c>external_labels</c>. In a fleet, set it on the writers.</summary>
    string? Match => null;

    /// <summary>Whether the endpoint gets only what no <c>match</c> of the component selects.</summary>
    bool Unmatched => false;

    /// <summary>Whether Weir checks that successful responses come from a real receiver, and not from a site that
    /// accepts anything.</summary>
    bool VerifyReceiver => true;
}
