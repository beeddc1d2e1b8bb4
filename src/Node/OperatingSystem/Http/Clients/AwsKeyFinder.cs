using System.Text.Json;
using System.Xml;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Finds AWS credentials in the same order as AWS's own tools: the configuration, the environment, a
/// Kubernetes pod's token, a profile file, the container's role, and the instance's role.</summary>
/// <param name="environment">Returns the value of an environment variable, or null if it is not set.</param>
internal sealed class AwsKeyFinder(SigV4Options options, Func<string, string?> environment, TimeProvider time)
    : IDisposable
{
    private const int AnswerBytesMax = 1 << 20;
    private const string SessionName = "weir";

    /// <summary>Temporary credentials are renewed this long before they expire.</summary>
    private static readonly TimeSpan ExpiryMargin = TimeSpan.FromMinutes(1);

    /// <summary>The timeout for the instance metadata service. It is short, because outside EC2 that address does not
    /// respond at all.</summary>
    private static readonly TimeSpan MachineTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly HttpClient _http = new(HttpClients.CreateHandler(new HttpClientOptions(), time))
    {
        Timeout = Timeout, MaxResponseContentBufferSize = AnswerBytesMax,
    };

    /// <exception cref="CredentialException">Neither the options nor the environment set a region.</exception>
    public string Region =>
        FirstOf(options.Region, Variable("AWS_REGION"), Variable("AWS_DEFAULT_REGION")) is { Length: > 0 } region
            ? region : throw new CredentialException("sigv4: no region is configured: set region, or AWS_REGION");

    /// <summary>The STS endpoint at which roles are assumed. In GovCloud, the regular endpoint is the FIPS
    /// one.</summary>
    /// <exception cref="CredentialException">There is no region.</exception>
    public string StsAddress => FirstOf(Variable("AWS_ENDPOINT_URL_STS"),
        options.UsesFipsEndpoint && !Region.StartsWith("us-gov-", StringComparison.Ordinal)
            ? $"https://sts-fips.{Region}.amazonaws.com/" : $"https://sts.{Region}.amazonaws.com/");

    /// <exception cref="CredentialException">No credentials were found, or a role could not be assumed.</exception>
    public async Task<Expiring<AwsKeys>> FindAsync(CancellationToken cancel)
    {
        try
        {
            var found = Configured() ?? FromEnvironment() ?? await FromPodAsync(cancel)
                ?? await FromProfileAsync(cancel) ?? await FromContainerAsync(cancel) ?? await FromMachineAsync(cancel);
            return options.RoleArn.Length == 0 ? found : await AssumeAsync(
                "AssumeRole", options.RoleArn, found.Value, cancel, ("ExternalId", options.ExternalId));
        }
        catch (Exception fault) when (fault is JsonException or XmlException or KeyNotFoundException
            or InvalidOperationException or FormatException)
        {
            // the response is not quoted, because it may contain keys
            throw new CredentialException("sigv4: the AWS response contains no keys");
        }
        catch (HttpRequestException fault) when (fault is not CredentialException)
        {
            throw new CredentialException($"sigv4: {FailureText.Of(fault)}");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new CredentialException($"sigv4: {fault.Message}");
        }
    }

    public void Dispose() => _http.Dispose();

    private Expiring<AwsKeys>? Configured() => options.AccessKey.Length == 0 ? null
        : Lasting(options.AccessKey, options.SecretKey.Reveal(), "");

    private Expiring<AwsKeys>? FromEnvironment()
    {
        if (options.Profile.Length > 0) return null;
        var (id, key) = (Variable("AWS_ACCESS_KEY_ID"), Variable("AWS_SECRET_ACCESS_KEY"));
        return id.Length == 0 || key.Length == 0 ? null : Lasting(id, key, Variable("AWS_SESSION_TOKEN"));
    }

    private async Task<Expiring<AwsKeys>?> FromPodAsync(CancellationToken cancel)
    {
        var (file, role) = (Variable("AWS_WEB_IDENTITY_TOKEN_FILE"), Variable("AWS_ROLE_ARN"));
        if (file.Length == 0 || role.Length == 0 || options.Profile.Length > 0) return null;
        var token = await File.ReadAllTextAsync(file, cancel);
        return await AssumeAsync("AssumeRoleWithWebIdentity", role, null, cancel, ("WebIdentityToken", token.Trim()));
    }

    private async Task<Expiring<AwsKeys>?> FromProfileAsync(CancellationToken cancel)
    {
        var name = FirstOf(options.Profile, Variable("AWS_PROFILE"), "default");
        var file = FirstOf(
            Variable("AWS_SHARED_CREDENTIALS_FILE"), Path.Combine(Variable("HOME"), ".aws", "credentials"));
        var keys = File.Exists(file) ? ReadProfile(await File.ReadAllLinesAsync(file, cancel), name) : [];
        if (keys.TryGetValue("aws_access_key_id", out var id) && keys.TryGetValue("aws_secret_access_key", out var key))
            return Lasting(id, key, keys.GetValueOrDefault("aws_session_token", ""));
        if (options.Profile.Length == 0) return null;
        throw new CredentialException($"sigv4: {file} has no keys for the profile {name}");
    }

    private static Dictionary<string, string> ReadProfile(string[] lines, string name)
    {
        var (values, isIn) = (new Dictionary<string, string>(StringComparer.Ordinal), false);
        foreach (var line in lines.Select(line => line.Trim()))
        {
            if (line.StartsWith('[')) isIn = line.Trim('[', ']', ' ') == name;
            else if (isIn && line.Split('=', 2) is [var key, var value]) values[key.Trim()] = value.Trim();
        }

        return values;
    }

    private async Task<Expiring<AwsKeys>?> FromContainerAsync(CancellationToken cancel)
    {
        var path = Variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
        var address = path.Length > 0 ? $"http://169.254.170.2{path}" : Variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
        if (address.Length == 0) return null;
        var file = Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
        var token = file.Length > 0
            ? (await File.ReadAllTextAsync(file, cancel)).Trim() : Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
        return ReadKeys(await AskAsync(HttpMethod.Get, address, "Authorization", token, cancel));
    }

    private async Task<Expiring<AwsKeys>> FromMachineAsync(CancellationToken cancel)
    {
        const string Header = "X-aws-ec2-metadata-token";
        var server = FirstOf(Variable("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "http://169.254.169.254").TrimEnd('/');
        var roles = $"{server}/latest/meta-data/iam/security-credentials/";
        using var timeout = new CancellationTokenSource(MachineTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        try
        {
            var token = await AskAsync(
                HttpMethod.Put, $"{server}/latest/api/token", $"{Header}-ttl-seconds", "60", either.Token);
            var role = await AskAsync(HttpMethod.Get, roles, Header, token, either.Token);
            return ReadKeys(await AskAsync(HttpMethod.Get, roles + role.Trim(), Header, token, either.Token));
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            throw new CredentialException("sigv4: no keys were found: set access_key and secret_key, "
                + "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or profile, or give the machine a role");
        }
    }

    /// <summary>Assumes a role through STS, and returns its temporary credentials.</summary>
    /// <param name="keys">The keys that sign the request; null if a web identity token authenticates it
    /// instead.</param>
    private async Task<Expiring<AwsKeys>> AssumeAsync(
        string action, string role, AwsKeys? keys, CancellationToken cancel, params (string, string)[] more)
    {
        var form = new Dictionary<string, string>
        {
            ["Action"] = action, ["Version"] = "2011-06-15", ["RoleArn"] = role, ["RoleSessionName"] = SessionName,
        };
        foreach (var (name, value) in more)
            if (value.Length > 0) form[name] = value;
        using var content = new FormUrlEncodedContent(form);
        using var request = new HttpRequestMessage(HttpMethod.Post, StsAddress) { Content = content };
        var hash = AwsSignature.HashOf(await content.ReadAsByteArrayAsync(cancel));
        if (keys is not null) AwsSignature.Sign(request, hash, keys, Region, "sts", time.GetUtcNow());
        using var answer = await _http.SendAsync(request, cancel);
        var body = await answer.Content.ReadAsStringAsync(cancel);
        if (!answer.IsSuccessStatusCode)
            throw new CredentialException($"sigv4: cannot assume the role {role}: {TextOf(body, "Message")}");
        return Lent(TextOf(body, "AccessKeyId"), TextOf(body, "SecretAccessKey"), TextOf(body, "SessionToken"),
            TextOf(body, "Expiration"));
    }

    private async Task<string> AskAsync(
        HttpMethod method, string address, string header, string value, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(method, address);
        if (value.Length > 0) request.Headers.TryAddWithoutValidation(header, value);
        using var answer = await _http.SendAsync(request, cancel);
        if (!answer.IsSuccessStatusCode)
        {
            throw new CredentialException(
                $"sigv4: {address} returned {(int)answer.StatusCode}{RedirectText.Of(answer)}");
        }

        return await answer.Content.ReadAsStringAsync(cancel);
    }

    private Expiring<AwsKeys> ReadKeys(string json)
    {
        using var document = JsonDocument.Parse(json);
        string Text(string name) => document.RootElement.GetProperty(name).GetString() ?? "";
        return Lent(Text("AccessKeyId"), Text("SecretAccessKey"), Text("Token"), Text("Expiration"));
    }

    private static string TextOf(string xml, string name)
    {
        using var reader = XmlReader.Create(new StringReader(xml));
        while (reader.Read())
            if (reader.LocalName == name) return reader.ReadElementContentAsString();
        throw new XmlException($"{name} is missing");
    }

    private Expiring<AwsKeys> Lent(string id, string key, string token, string expires) => new(
        new AwsKeys(id, new Secret(key), new Secret(token)),
        DateTimeOffset.Parse(expires, System.Globalization.CultureInfo.InvariantCulture) - time.GetUtcNow()
            - ExpiryMargin);

    private static Expiring<AwsKeys> Lasting(string id, string key, string token) =>
        new(new AwsKeys(id, new Secret(key), new Secret(token)), TimeSpan.MaxValue);

    private string Variable(string name) => environment(name) ?? "";

    private static string FirstOf(params ReadOnlySpan<string> texts)
    {
        foreach (var text in texts)
            if (text.Length > 0) return text;
        return "";
    }
}
