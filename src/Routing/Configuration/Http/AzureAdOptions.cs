using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Http;

/// <summary>An Azure cloud. Each has its own servers.</summary>
public enum AzureCloud : byte
{
    [Spelling("AzurePublic")]
    Public,

    [Spelling("AzureGovernment")]
    Government,

    [Spelling("AzureChina")]
    China,
}

/// <summary><c>azuread</c> gets tokens for Azure Monitor.</summary>
public sealed record AzureAdOptions : IValidated
{
    /// <summary>The suffix of the scope that covers a whole resource.</summary>
    private const string Whole = "/.default";

    /// <summary>The cloud that the workspace is in.</summary>
    [Argument("cloud")]
    public AzureCloud Cloud { get; init; }

    /// <summary>The token scope. When it is empty, Azure Monitor of that cloud.</summary>
    [Argument("scope")]
    public string Scope { get; init; } = "";

    /// <summary>Uses an identity of the machine that Weir runs on.</summary>
    [Block("managed_identity")]
    public AzureManagedIdentityOptions? ManagedIdentity { get; init; }

    /// <summary>Uses a registered application.</summary>
    [Block("oauth")]
    public AzureApplicationOptions? Application { get; init; }

    /// <summary>Not supported. Setting it is a configuration error.</summary>
    [Block("sdk")]
    public AzureOtherOptions? Sdk { get; init; }

    /// <summary>Not supported. Setting it is a configuration error.</summary>
    [Block("workload_identity")]
    public AzureOtherOptions? WorkloadIdentity { get; init; }

    /// <summary>The Azure resource for which tokens are requested.</summary>
    public string Resource => Cloud switch
    {
        _ when Scope.Length > 0 => Scope.EndsWith(Whole, StringComparison.Ordinal) ? Scope[..^Whole.Length] : Scope,
        AzureCloud.Government => "https://monitor.azure.us/",
        AzureCloud.China => "https://monitor.azure.cn/",
        _ => "https://monitor.azure.com/",
    };

    /// <summary>Returns the OAuth 2.0 settings of the registered application; null without an <c>oauth</c>
    /// block.</summary>
    /// <param name="proxy">The proxy for token requests.</param>
    public OAuth2Options? ToOAuth2(ProxyOptions proxy) => Application is not { } application ? null : new()
    {
        ClientId = application.ClientId,
        ClientSecret = application.ClientSecret,
        TokenUrl = $"{Authority}/{Uri.EscapeDataString(application.TenantId)}/oauth2/v2.0/token",
        Scopes = [Scope.Length > 0 ? Scope : Resource + Whole],
        Proxy = proxy,
    };

    private string Authority => Cloud switch
    {
        AzureCloud.Government => "https://login.microsoftonline.us",
        AzureCloud.China => "https://login.chinacloudapi.cn",
        _ => "https://login.microsoftonline.com",
    };

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Sdk is not null || WorkloadIdentity is not null)
            problems.Add(Sdk is not null ? "sdk" : "workload_identity", "this authentication method is not supported",
                "use managed_identity or oauth");
        else if (ManagedIdentity is null == Application is null)
            problems.AddToBlock("exactly one of managed_identity and oauth is required");
    }
}

/// <summary><c>managed_identity</c> authenticates with an Azure managed identity.</summary>
public sealed record AzureManagedIdentityOptions : IValidated
{
    /// <summary>The client ID of the identity.</summary>
    [Argument("client_id", Required = true)]
    public string ClientId { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!Guid.TryParse(ClientId, out _)) problems.Add("client_id", $"\"{ClientId}\" is not an Azure client id");
    }
}

/// <summary><c>oauth</c> authenticates as an application that is registered in Azure.</summary>
public sealed record AzureApplicationOptions
{
    /// <summary>The application's client ID.</summary>
    [Argument("client_id", Required = true)]
    public string ClientId { get; init; } = "";

    /// <summary>The application's client secret.</summary>
    [Argument("client_secret", Required = true)]
    public Secret ClientSecret { get; init; } = new("");

    /// <summary>The application's directory (tenant) ID.</summary>
    [Argument("tenant_id", Required = true)]
    public string TenantId { get; init; } = "";
}

/// <summary>An Azure authentication method that is not supported.</summary>
public sealed record AzureOtherOptions
{
    /// <summary>Has no effect: the block is rejected.</summary>
    [Argument("client_id")]
    public string ClientId { get; init; } = "";

    /// <summary>Has no effect: the block is rejected.</summary>
    [Argument("tenant_id")]
    public string TenantId { get; init; } = "";

    /// <summary>Has no effect: the block is rejected.</summary>
    [Argument("token_file_path")]
    public string TokenFilePath { get; init; } = "";
}
