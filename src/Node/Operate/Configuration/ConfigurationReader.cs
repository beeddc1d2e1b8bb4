using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Weir.Node.Operate.Configuration.Modules;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Doctor;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Promtail;
using Weir.Routing.Configuration.Recovery;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration;

/// <summary>A configuration after reading and checking.</summary>
/// <param name="Plans">The components that are known before anything runs, in order of evaluation; null when there are
/// errors.</param>
/// <param name="Errors">Error messages; empty when there are plans.</param>
/// <param name="Warnings">Warning messages.</param>
/// <param name="Findings">Errors and warnings, ordered by place.</param>
internal sealed record ReadConfiguration(
    IReadOnlyList<ComponentPlan>? Plans, IReadOnlyList<string> Errors, IReadOnlyList<string> Warnings,
    IReadOnlyList<Diagnostic> Findings)
{
    /// <summary>Prints why nothing was started.</summary>
    /// <returns>The exit code.</returns>
    public static int Refuse(IReadOnlyList<string> errors)
    {
        foreach (var error in errors) Console.Error.WriteLine($"{error}\n");
        Console.Error.WriteLine(
            $"weir: {errors.Count} error{(errors.Count == 1 ? "" : "s")} in the configuration: nothing was started");
        return 1;
    }

    /// <summary>The blocks that were skipped, for example because Weir does not support them.</summary>
    public IReadOnlyList<DisabledBlock> Disabled { get; init; } = [];

    /// <summary>The warnings that matter while the node runs, such as mistakes that would otherwise show only as
    /// missing lines.</summary>
    public IEnumerable<Diagnostic> Doubts => Findings.Where(finding =>
        finding.Severity == DiagnosticSeverity.Warning && ConfigurationDoctor.MattersWhileRunning(finding.Code));

    /// <summary>The files as they were read.</summary>
    public IReadOnlyList<SourceFile> Files { get; init; } = [];

    /// <summary>The files in Alloy syntax. They differ from <see cref="Files"/> only for a Promtail
    /// configuration.</summary>
    public IReadOnlyList<SourceFile> Sources { get; init; } = [];

    /// <summary>The environment variables that the configuration has read. Null if loading did not get that far, for
    /// example because the file is unreadable or a Promtail file could not be converted.</summary>
    public VariableReads? Variables { get; init; }

    /// <summary>The built-in configuration as a file for <c>weir config export</c>. Null for any other
    /// configuration.</summary>
    public SourceFile? Export { get; init; }

    /// <summary>The listen address of a Promtail file's server, as <c>host:port</c> or <c>:port</c>. It is "" if the
    /// server is disabled, and null if the file does not specify one.</summary>
    public string? ListenAddress { get; init; }

    /// <summary>Whether a <c>server</c> block in an Alloy-syntax file requests the listen address
    /// 0.0.0.0:12345.</summary>
    internal bool OpensDefaultPort { get; init; }

    /// <summary>The <c>server.http_path_prefix</c> of a Promtail file; "" if there is none.</summary>
    internal string PathPrefix { get; init; } = "";

    /// <summary>The TLS options of the admin listener. They are available even if the rest of the <c>http</c> block
    /// depends on a component, such as a password from <c>local.file</c>. Null if there are none, or if they depend on
    /// a component too.</summary>
    public HttpTlsOptions? AdminTls { get; init; }

    /// <summary>The positions file of a Promtail file; null for other files.</summary>
    public string? PositionsFile { get; init; }

    /// <summary>Whether this is a Promtail configuration that reads standard input (<c>-stdin</c>).</summary>
    public bool ReadsInput =>
        PositionsFile is not null && Plans?.Any(plan => plan.Name == "loki.source.stdin") == true;

    /// <summary>The text of a Promtail file without comments and secrets, or "" for other formats.</summary>
    public string Masked { get; init; } = "";

    /// <summary>SHA-256 of the text, in hexadecimal digits.</summary>
    public string Digest { get; init; } = "";

    /// <summary>The places of the components' blocks, by id.</summary>
    public IReadOnlyDictionary<string, SourcePlace> Places { get; init; } = new Dictionary<string, SourcePlace>();

    /// <summary>Plans the components, given the exports of the running components. The graph calls it again when these
    /// exports change.</summary>
    public PlanGraph Plan { get; init; } = _ => GraphPlan.Of(Plans ?? []);

    /// <summary>Evaluates a block that is needed before the graph runs; it refers to no component.</summary>
    public T? FindBlock<T>(string name)
        where T : class =>
        Plans?.FirstOrDefault(plan => plan.Name == name)?.Evaluate(_ => null).Options as T;

    public static ReadConfiguration Of(IReadOnlyList<ComponentPlan>? plans, IReadOnlyList<Diagnostic> findings) =>
        new(plans, Rendered(findings, DiagnosticSeverity.Error), Rendered(findings, DiagnosticSeverity.Warning),
            findings);

    /// <summary>An error among the findings makes the configuration invalid.</summary>
    public ReadConfiguration AddFindings(IReadOnlyList<Diagnostic> findings)
    {
        var added = Of(null, findings);
        return this with
        {
            Plans = added.Errors.Count > 0 ? null : Plans,
            Errors = [.. Errors, .. added.Errors],
            Warnings = [.. Warnings, .. added.Warnings],
            Findings = [.. Findings, .. findings],
        };
    }

    /// <summary>Returns the configuration as a check or a reload judges it, for which the settings of
    /// <see cref="Diagnostic.Unusable"/> are errors.</summary>
    public ReadConfiguration ToStrict()
    {
        if (Findings.All(finding => finding.Code != Diagnostic.Unusable)) return this;
        var strict = Of(null, [.. Findings.Select(finding => finding.ToStrict())]);
        return this with
        {
            Plans = null, Errors = strict.Errors, Warnings = strict.Warnings, Findings = strict.Findings,
        };
    }

    private static List<string> Rendered(IEnumerable<Diagnostic> findings, DiagnosticSeverity severity) =>
    [
        .. findings.Where(finding => finding.Severity == severity)
            .Select(finding => DiagnosticRenderer.Render(finding).TrimEnd()),
    ];
}

/// <summary>Reads configuration files and turns them into plans of components.</summary>
internal sealed class ConfigurationReader
{
    private readonly Stability _least;
    private readonly ConfigurationFormat _format;
    private readonly IHostInspection? _host;
    private readonly bool _isRunning;

    /// <param name="host">Used to find mistakes that do not prevent loading. Null skips those checks.</param>
    /// <param name="isRunning">Whether the configuration is about to run here. If so, only mistakes that matter at run
    /// time are reported.</param>
    public ConfigurationReader(
        Stability least, ConfigurationFormat format, IHostInspection? host = null, bool isRunning = false)
    {
        (_host, _isRunning) = (host, isRunning);
        _format = format;
        _least = least;
    }

    public ComponentCatalog Catalog { get; init; } =
        ComponentCatalog.Scan(typeof(Graph).Assembly, typeof(ConfigurationReader).Assembly);

    public Func<string, string?> GetVariable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>Decides <c>constants.hostname</c> in the files that are read from now on.</summary>
    public HostNameForm HostNameForm { get; set; }

    /// <summary>The role of the node whose configuration is checked. If null, it is inferred from the file.</summary>
    public FleetRole? Role { get; init; } = FleetRole.None;

    /// <summary>Whether to report no error for an <c>import.file</c> module that cannot be read. Set it when the
    /// configuration is for another machine, which may have module files that are missing here.</summary>
    public bool SkipsUnreadableModules { get; init; }

    /// <summary>The role for which the last file was checked.</summary>
    public FleetRole CheckedRole { get; private set; }

    /// <summary>Whether the last file that was read was a Promtail configuration.</summary>
    public bool IsPromtail { get; private set; }

    /// <summary>Reads a file, or all <c>*.alloy</c> files of a folder as one configuration.</summary>
    public ReadConfiguration ReadPath(string path) => Read(path, () => ModuleFiles.Read(path));

    /// <summary>Like <see cref="ReadPath"/>, for one or more files that are already in memory.</summary>
    public ReadConfiguration ReadFiles(IReadOnlyList<SourceFile> files) => Read(files[0].Name, () => files);

    private ReadConfiguration Read(string path, Func<IReadOnlyList<SourceFile>> readFiles)
    {
        try
        {
            var files = readFiles();
            IsPromtail = _format.IsPromtail ?? (files is [var only] && PromtailFile.IsLikely(only));
            if (IsPromtail) return ReadPromtail(files);
            return _format.Flags.First is { } flag ? RefuseFlag(path, flag) : Read(files);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            var place = new SourcePlace(new SourceFile(path, ""), 0, 0);
            var finding = new Diagnostic(
                DiagnosticSeverity.Error, place, $"cannot be read: {unreadable.Message}") { Code = "unreadable" };
            return new ReadConfiguration(null, [$"{path}: {finding.Message}"], [], [finding]);
        }
    }

    public ReadConfiguration Read(IReadOnlyList<SourceFile> files) => Read(files, new VariableReads(GetVariable));

    private ReadConfiguration Read(IReadOnlyList<SourceFile> files, VariableReads variables)
    {
        var loader = CreateLoader(variables.Read);
        IReadOnlyList<SyntaxTree> trees = [.. files.Select(Parser.Parse)];
        var (loaded, understood, diagnostics) = OfflineLoad.Load(loader, trees, SkipsUnreadableModules);
        if (_host is not null)
        {
            CheckedRole = ConfigurationDoctor.Examine(
                understood, trees, _host, diagnostics, _isRunning, IsPromtail ? Role ?? FleetRole.None : Role);
        }

        return ReadConfiguration.Of(loaded is null ? null : PlansOf(loaded), diagnostics.Sorted()) with
        {
            Plan = exportsOf => Plan(loader, trees, exportsOf), Disabled = loaded?.Disabled ?? [],
            Digest = DigestOf(files), OpensDefaultPort = PromtailServer.OpensDefaultPort(trees),
            AdminTls = loaded?.Settings.FirstOrDefault(block => block.Name == "http")?.Preview()
                is HttpBlockOptions { Tls: { IsComplete: true } tls } ? tls : null,
            Places = understood.GroupBy(block => block.Id)
                .ToDictionary(block => block.Key, block => block.First().Place),
            Files = files, Sources = files, Variables = variables,
        };
    }

    /// <summary>Checks a configuration that nodes will fetch with <c>remotecfg</c>. The files that it names are on
    /// those nodes, so they are not read.</summary>
    public ReadConfiguration ReadServed(SourceFile file)
    {
        var diagnostics = new DiagnosticBag();
        var loaded = CreateLoader(GetVariable).Load(
            [Parser.Parse(new SourceFile("", "remotecfg { }"))], diagnostics,
            id => id == "remotecfg" ? new ServedConfiguration(file) : null, out _);
        return ReadConfiguration.Of(loaded is null ? null : PlansOf(loaded), diagnostics.Sorted());
    }

    private static string DigestOf(IEnumerable<SourceFile> files) => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', files.Select(file => file.Text)))));

    private ConfigurationLoader CreateLoader(Func<string, string?> environment)
    {
        var isChecking = _host is not null && !_isRunning;
        var facts = FactsOfHost(isChecking, HostNameForm) with { Environment = environment };
        return new ConfigurationLoader(Catalog, StandardLibrary.For(facts), _least, _format.SkipsUnsupported);
    }

    private static GraphPlan Plan(
        ConfigurationLoader loader, IReadOnlyList<SyntaxTree> trees, Func<string, object?> exportsOf)
    {
        var diagnostics = new DiagnosticBag();
        var loaded = loader.Load(trees, diagnostics, exportsOf, out _);
        if (loaded is not null) return new GraphPlan(PlansOf(loaded), loaded.ShapedBy, loaded.Awaited, []);
        var read = ReadConfiguration.Of(null, diagnostics.Sorted());
        return new GraphPlan([], [], [], read.Errors) { Findings = read.Findings };
    }

    // Settings come last, because logging.write_to may refer to components.
    private static List<ComponentPlan> PlansOf(LoadedConfiguration loaded) =>
        [.. loaded.Components.Concat(loaded.Settings).Select(PlanOf)];

    private ReadConfiguration ReadPromtail(IReadOnlyList<SourceFile> files)
    {
        if (files.Count > 1) throw new IOException("a Promtail configuration must be a file, not a folder");
        var diagnostics = new DiagnosticBag();
        var variables = new VariableReads(GetVariable);
        var conversion = PromtailConverter.Convert(
            files[0], variables.Read, _format.ExpandEnvironment, diagnostics, _format.Flags);
        var converting = ReadConfiguration.Of(null, diagnostics.Sorted());
        if (conversion is null || (diagnostics.HasErrors && !_format.BypassErrors))
            return converting with { Files = files };
        var read = Read([new SourceFile($"{files[0].Name} (converted)", conversion.AlloyText)], variables);
        var located = ReadConfiguration.Of(null, conversion.InFile(read.Findings));
        return read with
        {
            Errors = located.Errors,
            Warnings = [.. converting.Errors, .. converting.Warnings, .. located.Warnings],
            Findings = [.. converting.Findings.Select(Bypassed), .. located.Findings],
            ListenAddress = conversion.ListenAddress,
            PathPrefix = conversion.PathPrefix,
            PositionsFile = conversion.PositionsFile,
            Masked = conversion.Masked,
            Files = files,
        };
    }

    private static ReadConfiguration RefuseFlag(string path, string flag)
    {
        var diagnostics = new DiagnosticBag();
        diagnostics.Error(new SourcePlace(new SourceFile(path, ""), 0, 0),
            $"--{flag} applies only to Promtail configurations",
            "set the destination with loki.write \"default\" { endpoint { url = … } }, and the listen "
            + "address with --server.http.listen-addr");
        return ReadConfiguration.Of(null, diagnostics.Sorted());
    }

    // Downgrades a conversion error to a warning, for --config.bypass-conversion-errors.
    private static Diagnostic Bypassed(Diagnostic finding) => finding with { Severity = DiagnosticSeverity.Warning };

    private static ComponentPlan PlanOf(ConfiguredBlock block) => new(
        block.Id, block.Name, block.References, exportsOf => Evaluate(block, exportsOf),
        block.Description.Exports == typeof(ModuleExports)) { Preview = block.Preview };

    private static PlanResult Evaluate(ConfiguredBlock block, Func<string, object?> exportsOf)
    {
        var diagnostics = new DiagnosticBag();
        var options = block.Evaluate(exportsOf, diagnostics);
        var read = ReadConfiguration.Of(null, diagnostics.Sorted());
        return new PlanResult(options, read.Errors) { Findings = read.Findings };
    }

    public static HostFacts FactsOfHost(bool isChecking, HostNameForm form = HostNameForm.Full) => new()
    {
        IsChecking = isChecking,
        Environment = Environment.GetEnvironmentVariable,
        Hostname = HostName.Read(form).Value,
        Os = "linux",
        Arch = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => "amd64",
            Architecture.Arm64 => "arm64",
            var other => other.ToString().ToLowerInvariant(),
        },
        Version = NodeVersion.Text,
    };
}
