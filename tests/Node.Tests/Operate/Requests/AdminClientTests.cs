using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Operate.Requests;

/// <summary>What commands say of a node that does not answer them.</summary>
public sealed class AdminClientTests : OperatorTrial
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_commands_that_an_error_lists_get_the_address(bool isUnlisted)
    {
        var listed = CommandCatalogue.Nodes.With("bü,ro");
        var text = $"`weir drain` is unknown: see {listed}";
        await using var server = await LoopbackServer.StartAsync(context => isUnlisted
            ? AdminServer.TextAsync(context, 409, text)
            : ErrorResponse.WriteAsync(context, 409, text, CommandCatalogue.Status, listed));

        await InvokeAsync(Root(), "lanes", "--addr", $"127.0.0.1:{server.Port}");

        Assert.Contains($"`{listed.Line} --addr 127.0.0.1:{server.Port}`", Errors.ToString());
        Assert.Equal(isUnlisted, Errors.ToString().Contains("weir drain --addr"));
    }

    [Fact]
    public async Task A_certificate_of_an_own_authority_is_named_with_the_way_to_trust_it()
    {
        using var certificate = TlsTests.SelfSigned();
        await using var server = await LoopbackServer.StartAsync(https: https => https.ServerCertificate = certificate);

        var code = await InvokeAsync(Root(), "status", "--addr", $"https://localhost:{server.Port}");

        Assert.Equal(1, code);
        Assert.Contains(certificate.Subject, Errors.ToString(), StringComparison.Ordinal);
        Assert.Contains("set SSL_CERT_FILE", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_has_no_token_to_ask_for_says_how_to_give_it_one()
    {
        await using var shut = await AdminRig.StartAsync(new AdminAccess(
            new HttpBlockOptions(), AdminToken.Read(null, null), isPublic: true, TimeProvider.System));

        var code = await InvokeAsync(Root(), "status", "--addr", shut.Address.Authority);

        Assert.Equal(1, code);
        Assert.Contains(AdminAccess.ShutText, Errors.ToString(), StringComparison.Ordinal);
    }
}
