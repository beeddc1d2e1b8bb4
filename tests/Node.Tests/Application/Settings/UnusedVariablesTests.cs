using System.Text.RegularExpressions;
using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Application.Settings;

public sealed partial class UnusedVariablesTests
{
    private const string Url = "WEIR_LOKI_URL=http://loki/loki/api/v1/push";

    private static readonly VariableContext Standalone = new() { Role = NodeRole.Standalone, Alerting = new() };

    [Theory]
    [Provokes("variable.unknown")]
    [InlineData("WEIR_NOTIFI_ON=host", "WEIR_NOTIFY_ON")]
    [InlineData("WEIR_NOTIFICATION_URL=a", "WEIR_NOTIFY_URL")]
    [InlineData("WEIR_LOKI_USERNAME=a", "WEIR_LOKI_USER")]
    [InlineData("WEIR_LOKI_PASS=a", "WEIR_LOKI_PASSWORD")]
    [InlineData("WEIR_LOKI_ENDPOINT=http://loki", "WEIR_LOKI_URL")]
    [InlineData("WEIR_CLUSTER_NODE_NAME=a", "WEIR_NODE_NAME")]
    [InlineData("WEIR_OPTION=a", "WEIR_OPTIONS")]
    [InlineData("WEIR_OPTS=a", "WEIR_OPTIONS")]
    [InlineData("weir_token=a", "WEIR_TOKEN")]
    public void A_misspelt_variable_is_named_with_the_one_that_it_resembles(string variable, string meant)
    {
        var fault = Assert.Single(Find(variable, Standalone));

        Assert.Equal(("variable.unknown", variable.Split('=')[0], meant), (fault.Code, fault.Subject, fault["meant"]));
    }

    [Theory]
    [InlineData("WEIR_LOKI_URL= WEIR_NOTIFI_ON= LOKI_URL=a")]
    [InlineData("WEIR_OPTIONS=a WEIR_CLUSTER_TOKEN=a WEIR_CLUSTER_TOKEN_FILE=a WEIR_EXIT_ON_STDIN_CLOSE=1")]
    [InlineData("WEIR_TAG=a WEIR_VERSION=a WEIR_LOKI=a WEIR_LONG=1 WEIR_OLD=a WEIR_BINARY=a WEIR_=a")]
    [InlineData("WEIR_LOKI_SERVICE_HOST=a WEIR_LOKI_SERVICE_PORT_HTTP=1 WEIR_LOKI_PORT=tcp://10.0.0.1:1")]
    [InlineData("WEIR_CLUSTER_PORT_1_TCP=tcp://10.0.0.1:1 WEIR_CLUSTER_PORT_1_TCP_ADDR=a WEIR_PORT=tcp://a:1")]
    public void Empty_spent_unrelated_and_injected_variables_are_ignored(string variables) =>
        Assert.Empty(Find(variables, Standalone));

    [Theory]
    [InlineData("WEIR_LOKI_PASSWORD=plum7")]
    [InlineData("WEIR_LOKI_PASWORD=plum7")]
    [InlineData("WEIR_LOKI_PASSWORDplum7==")]
    [InlineData("WEIR_NOTIFY_URL:https://chat/plum7?key=1")]
    public void No_part_of_a_value_is_shown(string variable) =>
        Assert.DoesNotContain("plum7", Assert.Single(Find(variable, Standalone)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(Url, true, true)]
    [InlineData(Url, false, false)]
    [InlineData("WEIR_LOKI_URI=http://loki", true, true)]
    [InlineData("WEIR_LOKI_ORG=shop", true, false)]
    [InlineData("WEIR_LOKI_TENANT=shop", true, false)]
    public void Only_a_destination_is_a_warning_and_only_while_lines_stay_on_the_node(
        string variable, bool staysHere, bool isWarning)
    {
        var fault = Assert.Single(Find(variable, Standalone with { SendsOnlyToOwnStore = staysHere }));

        Assert.Equal(isWarning ? FaultLevel.Warning : FaultLevel.Note, fault.Level);
        Assert.Equal(HealthEffect.None, fault.Effect);
    }

    [Theory]
    [Provokes("variable.not_read")]
    [InlineData("a.alloy", "loki.write \"a\" { endpoint { url = sys.env(\"WEIR_LOKI\" + \"_URL\") } }", "")]
    [InlineData("a.alloy", "// url = sys.env(\"WEIR_LOKI_URL\")\nlogging { }", "variable.not_read")]
    [InlineData("a.yaml", "clients:\n- url: ${WEIR_LOKI_URL}\nscrape_configs: []\n", "")]
    [InlineData("a.alloy", "loki.process \"a\" {\nforward_to = []\nstage.template {\nsource = \"a\"\n"
        + "template = `{{ env \"WEIR_LOKI_URL\" }}`\n}\n}", "")]
    public void A_variable_is_used_if_the_current_configuration_reads_it(string name, string text, string code)
    {
        var reader = new ConfigurationReader(Stability.GenerallyAvailable, new(null, true, false, false))
        {
            GetVariable = Parse(Url).GetValueOrDefault,
        };
        reader.Read([new SourceFile("before", "loki.write \"a\" { endpoint { url = sys.env(\"WEIR_LOKI_URL\") } }")]);

        var read = reader.ReadFiles([new SourceFile(name, text)]);

        Assert.Empty(read.Errors);
        Assert.Equal(code, Find(Url, Standalone with { Configuration = read }).SingleOrDefault()?.Code ?? "");
    }

    [Theory]
    [Provokes("variable.incomplete")]
    [InlineData("WEIR_LOKI_TENANT=a", "WEIR_LOKI_URL")]
    [InlineData(Url + " WEIR_LOKI_PASSWORD=a", "WEIR_LOKI_USER")]
    [InlineData("WEIR_NOTIFY_TYPE=ntfy WEIR_NOTIFY_URL=", "WEIR_NOTIFY_URL")]
    [InlineData("WEIR_NOTIFY_ON=problems,host", "WEIR_NOTIFY_URL")]
    [InlineData("WEIR_EXTERNAL_URL=http://a", "WEIR_NOTIFY_URL")]
    public void A_variable_is_unused_until_the_one_that_it_needs_is_set(string variables, string missing)
    {
        var builtIn = Standalone with { Configuration = ReadConfiguration.Of([], []) with { Export = new("", "") } };

        var fault = Assert.Single(Find(variables, builtIn));

        Assert.Equal(("variable.incomplete", missing), (fault.Code, fault["missing"]));
        Assert.Empty(Find($"{variables} {missing}=a", builtIn));
    }

    [Fact]
    [Provokes("variable.overridden")]
    public void A_flag_with_another_value_overrides_a_variable()
    {
        var command = new RunningCommand(["weir", "run", "--cluster.node-name=a"], Parse(Url), "/");
        Assert.True(command.TryParse(out var settings, out _));
        var node = VariableContext.Create(settings, member: null, hasBroker: true);

        Assert.Equal("variable.overridden", Assert.Single(Find("WEIR_NODE_NAME=b", node)).Code);
        Assert.Empty(Find("WEIR_NODE_NAME=a", node));
    }

    [Fact]
    [Provokes("variable.other_role")]
    public void A_host_uses_a_receiver_only_when_it_is_to_notify_while_cut_off()
    {
        var host = Standalone with { Role = NodeRole.Host };

        Assert.Equal("variable.other_role", Assert.Single(Find("WEIR_NOTIFY_URL=a", host)).Code);
        Assert.Empty(Find("WEIR_NOTIFY_URL=a", host with { Alerting = new AlertingOptions { WhenCutOff = true } }));
    }

    [Theory]
    [InlineData("package/environment", "Standalone", "")]
    [InlineData("compose/standalone/init.sh", "Standalone", "")]
    [InlineData("compose/single/compose.yaml", "Standalone", "")]
    [InlineData("compose/fleet/compose.yaml", "Writer", "ADVERTISE")]
    [InlineData("compose/fleet/compose.yaml", "Host", "MANAGED")]
    [InlineData("compose/tenants/compose.yaml", "Writer", "")]
    [InlineData("compose/rabbitmq/compose.yaml", "Broker", "")]
    [InlineData("kubernetes/fleet/writers.yaml", "Writer", "")]
    [InlineData("kubernetes/rabbitmq/writers.yaml", "Broker", "")]
    public void A_shipped_deployment_uses_all_of_its_variables(string file, string role, string inLine)
    {
        var variables = File.ReadLines($"{Repository.Root}/deploy/{file}").Select(line => line.Split('#')[0])
            .Where(line => line.Contains(inLine, StringComparison.Ordinal))
            .SelectMany(line => Name().Matches(line)).Select(name => $"{name.Value}=a").ToList();
        var node = Standalone with { Role = Enum.Parse<NodeRole>(role), IsManaged = false };

        Assert.NotEmpty(variables);
        Assert.Empty(Find(string.Join(' ', variables), node));
    }

    [Theory]
    [InlineData("WEIR_NOTIFY_URL=http://chat/ WEIR_NOTIFY_TYPE=webhook", 0)]
    [InlineData("WEIR_NOTIFY_URL=http://chat/ WEIR_NOTIFY_TYPE=teams", 1)]
    [InlineData("WEIR_NOTIFY_URL=chat/hook WEIR_NOTIFY_TYPE=webhook", 1)]
    public void Validation_finds_an_invalid_receiver_in_the_variables(string variables, int findings) =>
        Assert.Equal(findings, VariableFindings.CheckReceiver(Parse(variables).GetValueOrDefault).Count());

    [Fact]
    public void The_source_names_no_variable_that_the_list_lacks()
    {
        var names = Directory.EnumerateFiles($"{Repository.Root}/src", "*.cs", SearchOption.AllDirectories)
            .Where(path => !path.Contains("/obj/", StringComparison.Ordinal))
            .SelectMany(path => Name().Matches(File.ReadAllText(path))).Select(name => name.Value);

        Assert.Empty(names.Except(WeirVariables.All.Select(variable => variable.Name)));
    }

    private static List<Fault> Find(string variables, VariableContext node) =>
        new UnusedVariables(Parse(variables)).Find(node);

    private static Dictionary<string, string> Parse(string variables) => variables.Split(' ')
        .Select(variable => variable.Split('=', 2)).GroupBy(parts => parts[0], parts => parts[1])
        .ToDictionary(values => values.Key, values => values.Last());

    // Compose replaces ${NAME} itself.
    [GeneratedRegex(@"(?<!\$\{)\bWEIR_\w+")]
    private static partial Regex Name();
}
