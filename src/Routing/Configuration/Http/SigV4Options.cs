using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Http;

/// <summary><c>sigv4</c> signs requests for AWS. Unset values come from the same sources as in the
/// AWS SDKs: the environment, a profile or the instance role.</summary>
public sealed record SigV4Options : IValidated
{
    /// <summary>The AWS access key ID.</summary>
    [Argument("access_key")]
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

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (AccessKey.Length == 0 != SecretKey.IsEmpty)
        {
            problems.Add(AccessKey.Length == 0 ? "secret_key" : "access_key",
                "access_key and secret_key must both be set", "or omit both to use AWS_ACCESS_KEY_ID or a profile");
        }
    }
}
