using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Http;

/// <summary><c>sigv4</c> signs requests for AWS. Unset values come from the same sources as in the
/// AWS SDKs: the environment, a profile or the instance role.</summary>
public sealed record SigV4Options : IValidated
{
    /// <summary>The AWS access key ID.</summary>
    [Argument("access_key")]
    [ShownAs(OptionKind.Secret)]
    public string AccessKey { get; init; } = "";

    /// <summary>The AWS secret access key.</summary>
    [Argument("secret_key")]
    public Secret SecretKey { get; init; } = new("");

    /// <summary>Profile in the shared credentials file.</summary>
    [Argument("profile")]
    public string Profile { get; init; } = "";

    /// <summary>The AWS region, such as <c>eu-central-1</c>.</summary>
    [Argument("region")]
    public string Region { get; init; } = "";

    /// <summary>A role to assume with these credentials.</summary>
    [Argument("role_arn")]
    public string RoleArn { get; init; } = "";

    /// <summary>The external ID that the trust policy of <c>role_arn</c> requires.</summary>
    [Argument("external_id")]
    [ShownAs(OptionKind.Secret)]
    public string ExternalId { get; init; } = "";

    /// <summary>Whether roles are assumed at the region's FIPS endpoint of AWS STS.</summary>
    [Argument("use_fips_sts_endpoint")]
    public bool UsesFipsEndpoint { get; init; }

    /// <summary>The AWS service that requests are signed for. Empty means <c>aps</c>, Amazon Managed Service for
    /// Prometheus.</summary>
    [Argument("service_name")]
    public string ServiceName { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (ExternalId.Length > 0 && RoleArn.Length == 0) problems.Add("external_id", "it requires role_arn");
        if (AccessKey.Length == 0 != SecretKey.IsEmpty)
        {
            problems.Add(AccessKey.Length == 0 ? "secret_key" : "access_key",
                "access_key and secret_key must both be set", "or omit both to use AWS_ACCESS_KEY_ID or a profile");
        }
    }
}
