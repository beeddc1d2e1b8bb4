using System.Text;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Builds the attributes (dimensions) that determine the series in which a span is counted.</summary>
internal sealed class SpanDimensions
{
    private const string Service = "service.name";
    private const string Name = "span.name";
    private const string Kind = "span.kind";
    private const string Status = "status.code";
    private const string Instance = "collector.instance.id";

    /// <summary>The maximum number of attributes that one glob selects. This is the SDKs' default limit for a
    /// span.</summary>
    private const int MatchesMax = 128;

    private static readonly byte[][] Kinds = [.. SpanWords.KindConstants.Select(one => Encoding.ASCII.GetBytes(one))];

    private static readonly byte[][] Statuses =
        [.. SpanWords.Statuses.Select(status => Encoding.ASCII.GetBytes($"STATUS_CODE_{status}"))];

    private readonly PointAttributes _attributes = new();
    private readonly Dimension[] _all;
    private readonly Dimension[] _ofCalls;
    private readonly Dimension[] _ofEvents;
    private readonly byte[][] _scopes;
    private readonly byte[] _instance;
    private readonly bool _mayRepeat;
    private readonly bool _hasService;
    private readonly bool _hasName;
    private readonly bool _hasKind;
    private readonly bool _hasStatus;

    public SpanDimensions(SpanMetricsOptions options)
    {
        _all = Compile(options.Dimensions);
        _ofCalls = Compile(options.CallsDimensions);
        _ofEvents = Compile(options.Events.Dimensions);
        List<string> names =
        [
            .. Defaults, .. options.Dimensions.Concat(options.CallsDimensions).Select(dimension => dimension.Name),
        ];
        _mayRepeat = names.Distinct().Count() < names.Count
            || _all.Concat(_ofCalls).Concat(_ofEvents).Any(one => one.Glob is not null);
        _scopes = [.. options.IncludedScopes.Select(Encoding.UTF8.GetBytes)];
        _instance = options.IncludesInstance && !options.ExcludedDimensions.Contains(Instance)
            ? Encoding.ASCII.GetBytes(Guid.NewGuid().ToString()) : [];
        _hasService = !options.ExcludedDimensions.Contains(Service);
        _hasName = !options.ExcludedDimensions.Contains(Name);
        _hasKind = !options.ExcludedDimensions.Contains(Kind);
        _hasStatus = !options.ExcludedDimensions.Contains(Status);
    }

    /// <summary>The dimensions that every span gets, unless they are excluded.</summary>
    public static IReadOnlyList<string> Defaults { get; } = [Service, Name, Kind, Status];

    /// <summary>The encoded attributes of the span that was written last, as in
    /// <see cref="PointAttributes.Written"/>.</summary>
    public ReadOnlySpan<byte> Written => _attributes.Written;

    public static bool TryFindService(ReadOnlySpan<byte> resource, out ReadOnlySpan<byte> service) =>
        WireAttributes.TryFind(resource, SpanReader.ResourceAttributesField, "service.name"u8, out service);

    /// <summary>Writes the dimensions that all metrics share.</summary>
    /// <param name="occurrence">The span event that is being counted. Empty when the span itself is counted.</param>
    public void Write(in SpanReader span, ReadOnlySpan<byte> occurrence = default)
    {
        _attributes.Clear();
        if (_hasService && TryFindService(span.Resource, out var service)) _attributes.Add("service.name"u8, service);
        if (_hasName) _attributes.AddText("span.name"u8, span.Name);
        if (_hasKind) _attributes.AddText("span.kind"u8, Kinds[(int)span.Kind]);
        if (_hasStatus) _attributes.AddText("status.code"u8, Statuses[(int)span.Status]);
        if (_instance.Length > 0) _attributes.AddText("collector.instance.id"u8, _instance);
        if (_scopes.Length > 0) AddScope(span.Scope);
        Add(_all, span, occurrence);
    }

    /// <summary>Adds the dimensions that only the calls metric has.</summary>
    public void AddOfCalls(in SpanReader span) => Add(_ofCalls, span, default);

    /// <summary>Adds the dimensions that only the events metric has.</summary>
    public void AddOfEvents(in SpanReader span, ReadOnlySpan<byte> occurrence) => Add(_ofEvents, span, occurrence);

    private static Dimension[] Compile(IReadOnlyList<SpanDimensionOptions> dimensions) =>
    [
        .. dimensions.Select(one =>
            new Dimension(Encoding.UTF8.GetBytes(one.Name), ValueOf(one.Default), one.CompileGlob())),
    ];

    /// <summary>One step of listing the attributes that match a glob in the order of their names.</summary>
    /// <param name="next">The best candidate found so far, as an encoded key-value pair. May be empty.</param>
    /// <returns>The owner's matching attribute with the smallest name greater than <paramref name="after"/>, as an
    /// encoded key-value pair. If there is none, or if <paramref name="next"/> sorts no later, returns
    /// <paramref name="next"/>.</returns>
    private static ReadOnlySpan<byte> FindNext(
        ReadOnlySpan<byte> owner, int field, GoRegex glob, ReadOnlySpan<byte> after, ReadOnlySpan<byte> next)
    {
        for (var fields = new FieldReader(owner); fields.TryRead();)
        {
            if (fields.Field != field) continue;
            var name = WireAttributes.Content(fields.Bytes, 1);
            var isEarlier = next.IsEmpty || name.SequenceCompareTo(WireAttributes.Content(next, 1)) < 0;
            if (isEarlier && name.SequenceCompareTo(after) > 0 && glob.IsMatch(name)) next = fields.Bytes;
        }

        return next;
    }

    /// <returns>An <c>AnyValue</c>.</returns>
    private static byte[]? ValueOf(string? text)
    {
        if (text is null) return null;
        var value = new FieldBuffer();
        value.Bytes(1, Encoding.UTF8.GetBytes(text));
        return value.Written.ToArray();
    }

    private void Add(Dimension[] dimensions, in SpanReader span, ReadOnlySpan<byte> occurrence)
    {
        foreach (var dimension in dimensions)
        {
            if (_mayRepeat && IsWritten(dimension.Name)) continue;
            if (dimension.Glob is { } glob)
            {
                AddMatching(glob, span, occurrence);
            }
            else if (WireAttributes.TryFind(span.Span, SpanReader.AttributesField, dimension.Name, out var value)
                || WireAttributes.TryFind(occurrence, SpanReader.EventAttributesField, dimension.Name, out value)
                || WireAttributes.TryFind(
                    span.Resource, SpanReader.ResourceAttributesField, dimension.Name, out value))
            {
                _attributes.Add(dimension.Name, value);
            }
            else if (dimension.Default is { } standard)
            {
                _attributes.Add(dimension.Name, standard);
            }
        }
    }

    /// <summary>Adds the attributes that match a glob, sorted by name, so that their order in a span does not create
    /// another series.</summary>
    private void AddMatching(GoRegex glob, in SpanReader span, ReadOnlySpan<byte> occurrence)
    {
        scoped ReadOnlySpan<byte> name = default;
        for (var count = 0; count < MatchesMax; count++)
        {
            var pair = FindNext(span.Span, SpanReader.AttributesField, glob, name, default);
            pair = FindNext(occurrence, SpanReader.EventAttributesField, glob, name, pair);
            pair = FindNext(span.Resource, SpanReader.ResourceAttributesField, glob, name, pair);
            if (pair.IsEmpty) return;
            name = WireAttributes.Content(pair, 1);
            if (!IsWritten(name)) _attributes.Add(name, WireAttributes.Content(pair, 2));
        }
    }

    private bool IsWritten(ReadOnlySpan<byte> name) =>
        WireAttributes.TryFind(Written, PointAttributes.PairsField, name, out _);

    private void AddScope(ReadOnlySpan<byte> scope)
    {
        var name = WireAttributes.Content(scope, 1);
        foreach (var wanted in _scopes)
        {
            if (name.IsEmpty || !name.SequenceEqual(wanted)) continue;
            _attributes.AddText("span.instrumentation.scope.name"u8, name);
            if (WireAttributes.Content(scope, 2) is { IsEmpty: false } version)
                _attributes.AddText("span.instrumentation.scope.version"u8, version);
            return;
        }
    }

    /// <param name="Default">An encoded <c>AnyValue</c> for spans without the attribute. If it is null, such spans omit
    /// the dimension.</param>
    private sealed record Dimension(byte[] Name, byte[]? Default, GoRegex? Glob);
}
