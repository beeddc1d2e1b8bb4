using System.CommandLine;
using System.CommandLine.Parsing;
using System.Security.Cryptography;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster token</c>. It signs with the cluster key in the writer's folder, and registers a named
/// token with the running writer.</summary>
internal sealed class TokenCommand
{
    private const int IdLength = 16;

    private static readonly TimeSpan BearerLifeDefault = TimeSpan.FromDays(90);

    private readonly Option<string?> _name = new("--name")
    {
        Description = "Name the token, so that it can be listed and revoked on its own. The writer must be running.",
    };

    private readonly Option<bool> _writer = new("--writer")
    {
        Description = "Create a token for a writer instead of a host.",
    };

    private readonly Option<bool> _operator = new("--operator")
    {
        Description = "For commands and the web UI: view and control the fleet from any node.",
    };

    private readonly Option<bool> _reader = new("--reader")
    {
        Description = "Like --operator, but read-only. Needs --name.",
    };

    private readonly Option<bool> _founding = new("--founding")
    {
        Description = "A writer token that contains the cluster key and never expires, like writers/token of "
            + "`weir cluster prepare`. Replace that file with it after a key rotation.",
    };

    private readonly Option<bool> _ephemeral = ClusterTokenCommands.EphemeralOption();

    private readonly Option<string[]> _tenants = new("--tenant")
    {
        Description =
            "A tenant that the host may send for, or the reader may see. Can be repeated. Default: all tenants.",
    };

    private readonly Option<string?> _life = new("--expires")
    {
        Description = $"How long the token is valid: by default {ClusterTokenCommands.LifeDefault.TotalHours:0}h to "
            + $"join, and {BearerLifeDefault.TotalHours:0}h for a named operator or reader. Nodes that have joined "
            + "stay.",
    };

    private readonly Option<string[]> _addresses =
        ClusterTokenCommands.AddressOption("Where nodes reach a writer, such as a load balancer");

    private readonly Option<string?> _storage = ClusterCommand.StorageOption();

    public Command Create()
    {
        var command = new Command("token", "Print a token for nodes, operators or readers. Run it on a writer.")
        {
            _name, _writer, _operator, _reader, _founding, _ephemeral, _tenants, _life, _addresses, _storage,
        };
        command.Validators.Add(Validate);
        command.SetAction((parsed, cancel) => ClusterCommand.RunAsync(parsed, () => PrintAsync(parsed, cancel)));
        return command;
    }

    private void Validate(CommandResult parsed)
    {
        int Count(params Option[] options) => options.Count(one => parsed.GetResult(one) is { Implicit: false });
        if (Count(_writer, _operator, _tenants) > 1)
            parsed.AddError("--writer, --operator and --tenant are mutually exclusive");
        else if (Count(_writer, _operator, _reader) > 1)
            parsed.AddError("--writer, --operator and --reader are mutually exclusive");
        else if (Count(_writer, _operator, _reader, _ephemeral) > 1) parsed.AddError("--ephemeral is for hosts only");
        else if (Count(_reader) > Count(_name)) parsed.AddError("--reader requires --name");
        else if (Count(_founding) > 0 && Count(_name, _operator, _ephemeral, _tenants, _life) > 0)
            parsed.AddError("--founding can only be combined with --address");
    }

    private async Task<int> PrintAsync(ParseResult parsed, CancellationToken cancel)
    {
        var member = ClusterCommand.ReadMembership(InstalledService.StorageOr(parsed.GetValue(_storage)));
        if (!member.IsWriter) throw new EnrolmentException("this node is a host: only a writer can create tokens");
        var authority = new Authority(member.Stored.Key);
        if (parsed.GetValue(_founding))
        {
            if (authority.IsRotating) throw new EnrolmentException("run `weir cluster rotate --finish` first");
            var addresses = ClusterTokenCommands.ChooseAddresses(member, parsed.GetValue(_addresses));
            await parsed.InvocationConfiguration.Output.WriteLineAsync(
                JoinToken.Write(ClusterTokenCommands.FoundingToken(authority, addresses)));
            return ExitCodes.Done;
        }

        var role = parsed.GetValue(_writer) ? TokenRole.Writer : parsed.GetValue(_operator) ? TokenRole.Operator
            : parsed.GetValue(_reader) ? TokenRole.Reader : TokenRole.Host;
        var (name, tenants) = (parsed.GetValue(_name), parsed.GetValue(_tenants) ?? []);
        if (name is null && member.Stored.RevokedUnnamed.Contains(TokenRegistry.GetUnnamedId(role)))
            throw new EnrolmentException($"unnamed {TokenRegistry.GetRoleName(role)} tokens are revoked; add --name");

        var isBearer = role is TokenRole.Operator or TokenRole.Reader;
        var life = parsed.GetValue(_life) is { } text ? ClusterTokenCommands.LifeOf(text)
            : isBearer ? BearerLifeDefault : ClusterTokenCommands.LifeDefault;
        var id = name is null ? "" : RandomNumberGenerator.GetHexString(IdLength, lowercase: true);
        var token = isBearer ? authority.CreateBearer(role, id) : ClusterTokenCommands.Write(
            member, role == TokenRole.Writer, life, tenants, parsed.GetValue(_addresses), id,
            ClusterTokenCommands.GetLifetime(parsed.GetValue(_ephemeral)));
        if (name is not null)
        {
            var now = TimeProvider.System.GetUtcNow();
            var record = new TokenRecord
            {
                Id = id, Name = name, Role = role, Tenants = { tenants.Distinct() },
                CreatedAt = now.ToUnixTimeSeconds(), ExpiresAt = (now + life).ToUnixTimeSeconds(),
                KeyGeneration = authority.Generation,
            };
            var receipt = await LocalWriter.CallAsync(
                member, "named tokens", (writer, options) => writer.AddTokenAsync(record, options), cancel);
            if (receipt.Problem.Length > 0) throw new EnrolmentException(receipt.Problem);
            var errors = Screen.Of(parsed.InvocationConfiguration.Error);
            DecisionWarnings.WarnIfIncomplete(errors, receipt.IsStored, receipt.UnreachedWriters, "rejects the token");
        }

        await parsed.InvocationConfiguration.Output.WriteLineAsync(token);
        return ExitCodes.Done;
    }
}
