using Minio;
using Minio.DataModel.Args;

namespace Rum.Tests;

/// <summary>The everyday operations of clients that others wrote: boto3, aws, s3cmd, Minio's.</summary>
public sealed class ClientTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    [Fact]
    public Task Boto3_uploads_after_an_empty_upload_and_after_a_refused_one() =>
        ClientProgram.PythonAsync(
            fixture.Server,
            """
            import boto3, botocore.config, contextlib, hashlib, os
            once = botocore.config.Config(retries={'max_attempts': 0})
            s3 = boto3.client('s3', endpoint_url=os.environ['S3_URL'], config=once)
            s3.create_bucket(Bucket='continue')
            for bucket in ['continue', 'no-such-bucket']:
                with contextlib.suppress(s3.exceptions.NoSuchBucket): s3.put_object(Bucket=bucket, Key='a', Body=b'')
                assert hashlib.md5(b'x').hexdigest() in s3.put_object(Bucket='continue', Key='b', Body=b'x')['ETag']
            """
        );

    [Fact]
    public Task Boto3_does_its_work() =>
        ClientProgram.PythonAsync(
            fixture.Server,
            """
            import boto3, hashlib, os, io, urllib.request
            from botocore.exceptions import ClientError
            s3 = boto3.client('s3', endpoint_url=os.environ['S3_URL'])
            s3.create_bucket(Bucket='boto')
            names = ['a b', 'a+b', 'ü/日本', 'x//y', 'dir/', '%41', "it's", 'q?x=1#z']
            for name in names: s3.put_object(Bucket='boto', Key=name, Body=name.encode(), Metadata={'k': 'v'})
            assert sorted(o['Key'] for o in s3.list_objects_v2(Bucket='boto')['Contents']) == sorted(names)
            for name in names:
                o = s3.get_object(Bucket='boto', Key=name)
                assert o['Body'].read() == name.encode() and o['Metadata'] == {'k': 'v'}, name
            big = os.urandom(20_000_000)
            s3.upload_fileobj(io.BytesIO(big), 'boto', 'big')
            out = io.BytesIO(); s3.download_fileobj('boto', 'big', out)
            assert out.getvalue() == big
            assert urllib.request.urlopen(s3.generate_presigned_url('get_object', Params={'Bucket': 'boto', 'Key': 'a+b'})).read() == b'a+b'
            s3.copy_object(Bucket='boto', Key='copied', CopySource={'Bucket': 'boto', 'Key': 'ü/日本'})
            assert s3.get_object(Bucket='boto', Key='copied')['Body'].read() == 'ü/日本'.encode()
            pages = s3.get_paginator('list_objects_v2').paginate(Bucket='boto', PaginationConfig={'PageSize': 3})
            keys = [o['Key'] for p in pages for o in p['Contents']]
            assert len(keys) == len(names) + 2 and keys == sorted(keys, key=lambda k: k.encode())
            try: s3.head_object(Bucket='boto', Key='absent'); assert False
            except ClientError as e: assert e.response['Error']['Code'] == '404'
            form = s3.generate_presigned_post('boto', 'forms/${filename}', Conditions=[['content-length-range', 1, 99]])
            def send(body):
                parts = [f'--x\r\nContent-Disposition: form-data; name="{k}"\r\n\r\n{v}\r\n'.encode() for k, v in form['fields'].items()]
                parts += [b'--x\r\nContent-Disposition: form-data; name="file"; filename="a b.txt"\r\n\r\n', body, b'\r\n--x--\r\n']
                return urllib.request.urlopen(urllib.request.Request(form['url'], b''.join(parts), {'Content-Type': 'multipart/form-data; boundary=x'})).status
            assert send(b'\r\n--') == 204 and s3.get_object(Bucket='boto', Key='forms/a b.txt')['Body'].read() == b'\r\n--'
            try: send(b'x' * 100); assert False
            except urllib.error.HTTPError as e: assert b'EntityTooLarge' in e.read()
            s3.delete_object(Bucket='boto', Key='forms/a b.txt')
            s3.delete_objects(Bucket='boto', Delete={'Objects': [{'Key': k} for k in keys]})
            s3.delete_bucket(Bucket='boto')
            """
        );

    [Fact]
    public async Task S3cmd_and_aws_do_their_work()
    {
        using var directory = new TemporaryDirectory();
        await ClientProgram.WriteS3cmdSettingsAsync(fixture.Server, directory.File("s3cfg"));
        await ClientProgram.RunAsync(
            fixture.Server,
            "bash",
            [
                "-ec",
                """
                cd "$0"
                export AWS_PAGER=
                aws() { command aws --endpoint-url "$S3_URL" "$@"; }
                head -c 17000000 /dev/urandom > large; echo small > 'a +ü'
                s="s3cmd -c s3cfg --no-progress"
                $s mb s3://shell; $s put large 'a +ü' s3://shell/d/
                $s get s3://shell/d/large got; cmp large got
                $s cp s3://shell/d/large s3://shell/e; $s mv s3://shell/e s3://shell/f; $s setacl --acl-public s3://shell/f
                [[ $($s info s3://shell/f) == *anon*READ* ]]
                curl -sf "$($s signurl s3://shell/f +60)" | cmp - large
                $s del s3://shell/f
                [[ $($s du s3://shell) == *17000006* ]]
                aws s3 sync s3://shell/d there --no-progress; cmp large there/large; cmp 'a +ü' there/'a +ü'
                aws s3 cp large s3://shell/stream --no-progress; aws s3 cp s3://shell/stream - | cmp - large
                aws s3api get-object-attributes --bucket shell --key stream --object-attributes ETag ObjectSize
                aws s3 rb s3://shell --force
                """,
                directory.File(""),
            ]
        );
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task S3cmds_rarer_commands_work_or_are_refused_in_S3s_words()
    {
        using var directory = new TemporaryDirectory();
        await ClientProgram.WriteS3cmdSettingsAsync(fixture.Server, directory.File("s3cfg"));
        await ClientProgram.RunAsync(
            fixture.Server,
            "bash",
            [
                "-ec",
                """
                cd "$0"
                s() { s3cmd -c s3cfg --no-progress "$@"; }
                has() { local want=$1 said; shift; said=$(s "$@" 2>&1) || true; [[ $said == *"$want"* ]] || { echo "s3cmd $*: no '$want' in: $said"; exit 1; }; }
                b=s3://rare
                s mb $b; echo small > small; s put small $b
                echo '{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::rare/*"}]}' > policy
                s setpolicy policy $b; has '"Allow"' info $b; s delpolicy $b; has 'Policy:    none' info $b
                echo '<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>' > cors
                s setcors cors $b; has '<AllowedOrigin>' info $b; s delcors $b; has 'CORS:      none' info $b
                echo '<LifecycleConfiguration><Rule><ID>x</ID><Prefix>a/</Prefix><Status>Enabled</Status><Expiration><Days>3</Days></Expiration></Rule></LifecycleConfiguration>' > life
                s setlifecycle life $b; has '<Days>3</Days>' getlifecycle $b; s dellifecycle $b; has NoSuchLifecycleConfiguration getlifecycle $b
                s expire --expiry-days=5 --expiry-prefix=a/ $b; has '<Days>5</Days>' getlifecycle $b; s expire $b
                has InvalidObjectState restore $b/small
                s modify --add-header=x-amz-meta-a:b $b/small; has 'x-amz-meta-a: b' info $b/small
                s payer $b; has NotImplemented payer --requester-pays $b
                has 'Enabled: False' accesslog $b; s accesslog --no-access-logging $b; has NotImplemented accesslog --access-logging-target-prefix=$b/log $b
                s delnotification $b; has '<NotificationConfiguration' getnotification $b
                s ws-delete $b; has NotImplemented ws-create $b; has 'Unable to receive' ws-info $b
                s fixbucket $b; has Path multipart $b; has NoSuchUpload listmp $b/small none; has NoSuchUpload abortmp $b/small none
                [[ $(curl -sf "$(s signurl $b/small +60)") == small ]]
                s rb --recursive $b
                """,
                directory.File(""),
            ]
        );
    }

    [Fact]
    public async Task Minios_client_does_its_work()
    {
        using IMinioClient client = new MinioClient()
            .WithEndpoint($"127.0.0.1:{fixture.Server.Port}")
            .WithCredentials(S3Process.Key, S3Process.Secret)
            .Build();
        await client.MakeBucketAsync(new MakeBucketArgs().WithBucket("minio"));
        byte[] bytes = new byte[200_000];
        new Random(9).NextBytes(bytes);
        await client.PutObjectAsync(
            new PutObjectArgs()
                .WithBucket("minio")
                .WithObject("a b/ü+")
                .WithStreamData(new MemoryStream(bytes))
                .WithObjectSize(bytes.Length)
        );
        var read = new MemoryStream();
        await client.GetObjectAsync(
            new GetObjectArgs()
                .WithBucket("minio")
                .WithObject("a b/ü+")
                .WithCallbackStream((stream, stop) => stream.CopyToAsync(read, stop))
        );
        Assert.True(bytes.AsSpan().SequenceEqual(read.ToArray()));
        Assert.Equal(
            bytes.Length,
            (await client.StatObjectAsync(new StatObjectArgs().WithBucket("minio").WithObject("a b/ü+"))).Size
        );
        await client.RemoveObjectAsync(new RemoveObjectArgs().WithBucket("minio").WithObject("a b/ü+"));
        await client.RemoveBucketAsync(new RemoveBucketArgs().WithBucket("minio"));
    }
}
