using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds credentials that are written into the configuration in plain text.</summary>
internal sealed class PlainSecretCheck : IConfigurationCheck
{
    public const string Code = "plain-secret";

    private const string AlloyVariable = "sys.env(\"NAME\")";
    private const string PromtailVariable = "${NAME} with --config.expand-env";

    private static readonly Hint UrlHint = new(
        $"use basic_auth {{ password = {AlloyVariable} }}", "use basic_auth: {username: …, password_file: …}");

    private static readonly Hint HeaderHint = new(
        $"read it from the environment: {AlloyVariable}", $"read it from the environment: {PromtailVariable}");

    private static readonly string[] WithFile = ["password", "bearer_token", "client_secret", "credentials"];

    /// <summary>Arguments that are masked but seldom credentials: the body of a request, and the modules of an
    /// exporter.</summary>
    private static readonly string[] Texts = ["body", "config"];

    private static readonly string[] Headers = ["headers", "http_headers"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var body in configuration.Bodies)
        {
            foreach (var secret in body.Secrets.Where(attribute => !Texts.Contains(attribute.Name)))
                foreach (var value in ValuesOf(secret.Value).Where(IsPlain))
                    Report(secret.Name, value.Place, HintFor(secret.Name), findings);
            foreach (var header in Headers) ExamineHeaders(body, header, findings);
            if (body.AttributeOf("url") is { Value: LiteralSyntax { Value: StringValue url } } attribute
                && IsUrl(url.Text, out var hasPassword) && hasPassword)
                Report("url", attribute.Value.Place, UrlHint, findings);
        }
    }

    private static void ExamineHeaders(BodyView body, string argument, Findings findings)
    {
        if (body.AttributeOf(argument)?.Value is not ObjectSyntax headers) return;
        foreach (var field in headers.Fields.Where(field => OptionKinds.SuggestsSecret(field.Name)))
        {
            foreach (var value in ValuesOf(field.Value).Where(IsPlain))
                Report(field.Name, value.Place, HeaderHint, findings);
        }
    }

    private static IReadOnlyList<ExpressionSyntax> ValuesOf(ExpressionSyntax value) =>
        value is ArraySyntax list ? list.Elements : [value];

    // A URL, such as a broker's address, is typed as a secret, but is only a credential if it has a password.
    private static bool IsPlain(ExpressionSyntax value) =>
        value is LiteralSyntax { Value: StringValue { Text.Length: > 0 } text }
        && (!IsUrl(text.Text, out var hasPassword) || hasPassword);

    private static bool IsUrl(string text, out bool hasPassword)
    {
        hasPassword = false;
        if (!text.Contains("://", StringComparison.Ordinal)
            || !(HttpAddress.TryParse(text, out var address, out _)
                || Uri.TryCreate(text, UriKind.Absolute, out address!))) return false;
        hasPassword = address.UserInfo.Contains(':');
        return true;
    }

    private static Hint HintFor(string argument)
    {
        var orFile = WithFile.Contains(argument) ? $", or from a file, {argument}_file" : "";
        return new Hint(
            $"read it from the environment, {AlloyVariable}{orFile}",
            $"read it from the environment, {PromtailVariable}{orFile}");
    }

    private static void Report(string name, SourcePlace place, Hint hint, Findings findings) => findings.Add(
        Code, place, $"\"{name}\" contains a credential in plain text: anyone who can read the file can use it",
        hint.Alloy, hint.Promtail);

    private sealed record Hint(string Alloy, string Promtail);
}
