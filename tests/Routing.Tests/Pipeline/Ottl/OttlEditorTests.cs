using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Tests.Pipeline.Ottl;

public sealed class OttlEditorTests
{
    [Theory]
    [InlineData("set(cache['x'], 'v'); set(cache['y']['z'], 1)", "{'x':'v','y':{'z':1}}")]
    [InlineData(@"merge_maps(cache, ParseJSON('{\'a\':{\'b\':1},\'c\':2}'), 'upsert'); delete_key(cache, 'c')",
        "{'a':{'b':1}}")]
    [InlineData("set(cache, {'a': {'b': 1}}); flatten(cache); set(cache['c'], 2)", "{'a.b':1,'c':2}")]
    [InlineData("set(cache['a'], {'b': 1}); set(cache['c'], cache['a']); set(cache['a']['b'], 2)",
        "{'a':{'b':2},'c':{'b':1}}")]
    [InlineData("set(cache['a'], 1); set(cache['b'], cache)", "{'a':1,'b':{'a':1}}")]
    [InlineData("set(log.cache['l'][1]['k'], 1); append(cache['l'], values = [2, 3])", "{'l':[null,{'k':1},2,3]}")]
    [InlineData("set(cache, 1)", OttlRig.Fault)]
    [InlineData("set(cache['l'][1000], 1)", OttlRig.Fault)]
    public void The_cache_keeps_what_statements_put_there(string statements, string expected) =>
        Assert.Equal(expected, OttlRig.Values(OttlContext.Log, "cache", statements));

    [Fact]
    public void A_record_sees_nothing_of_the_one_before() => Assert.Equal("[1,2] [1,2]", OttlRig.Values(
        OttlContext.SpanEvent, "cache['l']", "merge_maps(cache, {'l': [1]}, 'insert'); append(cache['l'], 2)"));

    [Theory]
    [InlineData("{'l': [1, {'a': 2}, [3]], 'e': {}}", "flatten(body)", "{'l.0':1,'l.1.a':2,'l.2.0':3}")]
    [InlineData("{'m': {'l': [1]}, 'l': [[2]]}", "flatten(body, 'p', 1)", "{'p.m.l':[1],'p.l.0':[2]}")]
    [InlineData("{'a': {'b': 1}, 'a.b': 2}", "flatten(body)", "{'a.b':2}")]
    [InlineData("{'a': {'b': 1}, 'a.b': [2, 3]}", "flatten(body, resolveConflicts = true)",
        "{'a.b':1,'a.b.0':2,'a.b.1':3}")]
    [InlineData("{'a': 'größe', 'b': 123456}", "truncate_all(body, 5)", "{'a':'grö','b':123456}")]
    [InlineData("{'a': 'äö'}", "truncate_all(body, 3, false)", "{'a':'ä�'}")]
    [InlineData("{'a': 1, 'b': 2, 'c': 3}", "limit(body, 2, ['c', 'none'])", "{'a':1,'c':3}")]
    [InlineData("{'ab': 1, 'b': 2}", "keep_matching_keys(body, '^a')", "{'ab':1}")]
    [InlineData("[1, 2, 3, 4]", "delete_index(body, 1, 3); delete_index(body, 0)", "[4]")]
    [InlineData("[1]", "delete_index(body, 1)", OttlRig.Fault)]
    [InlineData("[1]", "append(body, attributes['none'])", "[1,null]")]
    [InlineData("[1]", "set(body[1], 2)", OttlRig.Fault)]
    [InlineData("'text'", "delete_key(body, 'a')", OttlRig.Fault)]
    [InlineData("'text'", "set(body['a'], 1)", OttlRig.Fault)]
    [InlineData("{}", "merge_maps(body, attributes['none'], 'insert')", OttlRig.Fault)]
    [InlineData("'u=ab u=c'", @"replace_pattern(body, 'u=(\\w+)', '$1', ToUpperCase, '<%s>')", "'<AB> <C>'")]
    [InlineData("'a'", "replace_pattern(body, regexPattern = 'a', replacement = '', function = MD5)",
        "'d41d8cd98f00b204e9800998ecf8427e'")]
    [InlineData("'a'", "replace_pattern(body, 'a', 'b', replacement_format = '<%s>')", "'b'")]
    [InlineData("'a'", "replace_pattern(body, 'a', 'b', IsString)", OttlRig.Fault)]
    [InlineData("1", "replace_pattern(body, '1', 'b')", "1")]
    [InlineData("{'ab': 'ab'}", "replace_all_patterns(body, 'key', 'b', '$0', Hex)", "{'a62':'ab'}")]
    [InlineData("{'ab': 'ab'}", "replace_all_patterns(body, 'value', 'b', '$0', Base64Encode)", "{'ab':'aYg=='}")]
    [InlineData("'ab'", "replace_match(body, 'a*', 'x', ToUpperCase, '%s!')", "'X!'")]
    [InlineData("{'a': 'ab', 'b': 'ba'}", "replace_all_matches(body, 'a?', 'x', Hex)", "{'a':'78','b':'ba'}")]
    public void An_editor_changes_its_target(string before, string statements, string expected) =>
        Assert.Equal(expected, OttlRig.Values(OttlContext.Log, "body", $"set(body, {before}); {statements}"));

    [Theory]
    [InlineData(30, "true")]
    [InlineData(33, OttlRig.Fault)]
    public void A_value_that_no_request_can_hold_is_not_stored(int depth, string expected)
    {
        var path = "body" + string.Concat(Enumerable.Repeat("['k']", depth));

        Assert.Equal(expected, OttlRig.Values(OttlContext.Log, path, $"set(body, {{}}); set({path}, true)"));
    }
}
