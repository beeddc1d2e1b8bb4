using System.Diagnostics;
using Weir.Support;

namespace Weir.Node.Tests.Deployment;

/// <summary>The <c>init.sh</c> of the Compose examples, on copies of them.</summary>
public sealed class ComposeSecretTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-compose-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("single", "grep -v ^DOCKER_GROUP .env", ".env")]
    [InlineData("fleet", "grep -v ^DOCKER_GROUP .env", ".env")]
    [InlineData("rabbitmq", "grep -v ^DOCKER_GROUP .env; cat token", ". .env")]
    [InlineData("tenants", "cat gateway/htpasswd", ".")]
    public async Task Each_installation_has_its_own_secrets_which_stay_and_other_users_cannot_read(
        string example, string print, string closed)
    {
        var first = await RunAsync("a", example, $"./init.sh > /dev/null; {print}");
        var again = await RunAsync("a", example, $"./init.sh > /dev/null; {print}");
        var other = await RunAsync("b", example, $"./init.sh > /dev/null; {print}");

        Assert.NotEmpty(first);
        Assert.All(first, line => Assert.Matches("[0-9a-f]{48}$", line));
        Assert.Equal(first, again);
        Assert.Empty(first.Intersect(other));
        Assert.All(await RunAsync("a", example, $"stat -c %a {closed}"), mode => Assert.EndsWith("00", mode));
    }

    [Fact]
    public async Task An_existing_broker_keeps_its_password_and_its_token()
    {
        var kept = await RunAsync("a", "rabbitmq", """
            printf WEIR_BROKER_PASSWORD=old > .env; echo mine > token
            ./init.sh > /dev/null; grep BROKER .env; cat token
            """);

        Assert.Equal(["WEIR_BROKER_PASSWORD=old", "mine"], kept);
    }

    [Fact]
    public async Task Only_the_public_passwords_of_existing_tenants_are_replaced()
    {
        var lines = await RunAsync("a", "tenants", """
            mkdir -p writer/passwords; echo shop-secret > writer/passwords/shop; echo own > writer/passwords/search
            printf '%s\n' 'shop:{PLAIN}shop-secret' 'search:{PLAIN}own' 'ads:{PLAIN}x' > gateway/htpasswd
            ./init.sh > /dev/null; grep -v ^payroll gateway/htpasswd; cat writer/passwords/shop
            """);

        Assert.Equal(["search:{PLAIN}own", "ads:{PLAIN}x", $"shop:{{PLAIN}}{lines[^1]}"], lines[..^1]);
        Assert.Matches("^[0-9a-f]{48}$", lines[^1]);
    }

    [Theory]
    [InlineData("single")]
    [InlineData("fleet")]
    [InlineData("rabbitmq")]
    public void Grafana_has_no_anonymous_access_and_a_stack_starts_without_its_password(string example)
    {
        var compose = File.ReadAllText($"{Repository.Root}/deploy/compose/{example}/compose.yaml");

        Assert.DoesNotContain("GF_AUTH_ANONYMOUS", compose);
        Assert.Contains("GF_SECURITY_ADMIN_PASSWORD=$${GRAFANA_PASSWORD:-$$(", compose);
    }

    /// <returns>The lines that the command prints in the example's folder of that copy.</returns>
    private async Task<string[]> RunAsync(string copy, string example, string command)
    {
        var script = $"""
            set -e
            [ -d {copy} ] || cp -r "$0/deploy/compose" {copy}
            sed -i 's|/var/run/docker.sock|.|' {copy}/settings.sh
            cd {copy}/{example}
            {command}
            """;
        var start = new ProcessStartInfo("sh", ["-c", script, Repository.Root])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
        };
        using var shell = Process.Start(start)!;
        var output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
