using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.Application.Checking.Doctor;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Tests.Operate.Configuration;

public sealed class SuppliedSecretTests
{
    private const string Url = "url: 'http://loki/loki/api/v1/push', ";

    [Theory]
    [InlineData(Url + "basic_auth: {username: me, password: '${SECRET}'}", false)]
    [InlineData(Url + "bearer_token: '${SECRET:-}'", false)]
    [InlineData(Url + "headers: {Authorization: 'Bearer ${SECRET}'}", false)]
    [InlineData(Url + "http_headers: {X-Api-Key: {secrets: ['${SECRET}']}}", false)]
    [InlineData("url: 'http://me:${SECRET}@loki/loki/api/v1/push'", false)]
    [InlineData("url: '${URL:-http://loki:3100/loki/api/v1/push}'", false)]
    [InlineData(Url + "basic_auth: {username: '${NAME}', password: hunter2}", true)]
    [InlineData(Url + "bearer_token: '${UNSET:-hunter2}'", true)]
    [InlineData(Url + "http_headers: {X-Api-Key: {secrets: ['${SECRET}', hunter2]}}", true)]
    [InlineData("url: 'http://${NAME}:hunter2@${NAME}/loki/api/v1/push'", true)]
    public void Only_a_credential_that_is_written_in_a_Promtail_file_is_plain_text(string client, bool isPlain)
    {
        var variables = new Dictionary<string, string>
        {
            ["SECRET"] = "supplied", ["NAME"] = "shop", ["URL"] = "http://me:supplied@loki/loki/api/v1/push",
        };
        var reader = new ConfigurationReader(
            Stability.Experimental, new ConfigurationFormat(ExpandEnvironment: true),
            new BrokenConfigurationTests.ScriptedHost()) { GetVariable = variables.GetValueOrDefault };

        var read = reader.ReadFiles([new SourceFile("promtail.yaml", $"clients: [{{{client}}}]")]);

        Assert.Empty(read.Errors);
        Assert.Equal(isPlain ? 1 : 0, read.Findings.Count(finding => finding.Code == "plain-secret"));
    }
}
