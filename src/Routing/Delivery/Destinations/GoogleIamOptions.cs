using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Delivery.Destinations;

/// <summary><c>google_iam</c> is not supported. An endpoint with it is rejected with an error.</summary>
public sealed record GoogleIamOptions
{
    /// <summary>Has no effect: the block is rejected.</summary>
    [Argument("credentials_file")]
    public string CredentialsFile { get; init; } = "";
}
