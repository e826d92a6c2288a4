"""Twenty common services. Each starts as its official image starts it.

A `request` is a script of the client, whose argument is the number of the server's start. The
client also serves the page `/page`, for the proxies.
"""

import dataclasses
import pathlib

import support

Paths = dict[str, pathlib.Path]


@dataclasses.dataclass
class Service:
    packages: str
    command: str
    port: int
    request: str
    user: str = "root"
    # If true, the entrypoint starts as root, gives the folders to the user, and becomes that user.
    drops_rights: bool = False
    setup: str = ""  # the rest of the entrypoint
    stop_signal: str = "SIGTERM"
    volumes: str = ""  # the first one is the home and the working folder
    folders: str = ""  # further ones of the user
    variables: str = ""
    texts: dict[str, str] = dataclasses.field(default_factory=dict)
    links: dict[str, str] = dataclasses.field(default_factory=dict)
    copies: Paths = dataclasses.field(default_factory=dict)
    # The files that the service does not sync, and without which it does not start again.
    unsynced: str = ""
    calm_seconds: int = 4  # between both outages; it must start and answer in that time
    conda: str = ""  # programs and folders of build/conda/NAME, which go to /usr/local


def get(port: int, path: str = "page") -> str:
    return f'[ "$(busybox wget -qO- http://server:{port}/{path})" = hello ]'


def sql(client: str) -> str:
    """The rows of the earlier starts must still be there."""
    return (f'[ "$({client} "create table if not exists t (n int); insert into t values ($1); '
            'select count(distinct n) from t")" = "$1" ]')


def mysql_setup(server: str, client: str, install: str, start: str, stop: str) -> str:
    return f"""{server} --verbose --help >/dev/null
        if [ ! -d mysql ]; then
          {install}
          {start}
          until {client} -uroot -e 'select 1'; do sleep 1; done
          {client} -uroot -e "create database app; create user app identified by 'secret';
                              grant all on app.* to app"
          {stop}
        fi"""


MY_CNF = {"etc/my.cnf": "[mysqld]\ndatadir=/var/lib/mysql\nskip-name-resolve\n"
                        "socket=/run/mysqld/mysqld.sock\n[client]\nsocket=/run/mysqld/mysqld.sock"}
JAVA = {str(path)[1:]: path for path in pathlib.Path("/etc").glob("java-*-openjdk")}
JAVA_HOME = "JAVA_HOME=/usr/lib/jvm/default-java"
APACHE_MODULES = "".join(f"LoadModule {name}_module /usr/lib/apache2/modules/mod_{name}.so\n"
                         for name in ("mpm_event", "authz_core", "dir"))

SERVICES = {
    "nginx": Service(
        "nginx", "nginx -g 'daemon off;'", 80, get(80) + " && " + get(80, "client/page"),
        stop_signal="SIGQUIT", folders="var/lib/nginx",
        setup="[ ! -f /proc/net/if_inet6 ] || echo 'listen [::]:80;' >/run/six.conf",
        links={"var/log/nginx/access.log": "/dev/stdout", "var/log/nginx/error.log": "/dev/stderr"},
        texts={"etc/nginx/nginx.conf": """user www-data; worker_processes auto; events {}
            error_log /var/log/nginx/error.log notice; pid /run/nginx.pid;
            http { sendfile on; access_log /var/log/nginx/access.log;
                   server { listen 80; root /srv; location /client/ { proxy_pass http://client/; }
                            include /run/*.conf; } }"""}),
    "httpd": Service(
        "apache2-bin", "apache2 -DFOREGROUND", 80, get(80), stop_signal="SIGWINCH",
        setup="rm -f /run/httpd.pid",
        texts={"etc/apache2/apache2.conf": APACHE_MODULES + """Listen 80
            User www-data\nGroup www-data\nPidFile /run/httpd.pid\nDocumentRoot /srv
            ErrorLog /proc/self/fd/2\nCustomLog /proc/self/fd/1 "%h %r %>s" """}),
    "haproxy": Service(
        "haproxy", "haproxy -W -db -f /etc/haproxy.cfg", 8080, get(8080), user="haproxy",
        stop_signal="SIGUSR1", folders="var/lib/haproxy",
        texts={"etc/haproxy.cfg": """defaults\nmode http\nlog stdout format raw local0
            timeout connect 2s\ntimeout client 9s\ntimeout server 9s
            listen web\nbind :8080\nserver one client:80 check"""}),
    "traefik": Service(
        "", "traefik --entrypoints.web.address=:80 --providers.file.filename=/etc/routes.yml", 80,
        get(80), conda="bin/traefik",
        texts={"etc/routes.yml": """http:
            routers: {all: {rule: "PathPrefix(`/`)", service: one}}
            services: {one: {loadBalancer: {servers: [{url: "http://client"}]}}}"""}),
    "postgres": Service(
        "postgresql", "postgres", 5432, sql("PGPASSWORD=secret psql -h server -U postgres -qAtc"),
        user="postgres", drops_rights=True, stop_signal="SIGINT",
        volumes="var/lib/postgresql/data", folders="run/postgresql",
        variables="PGDATA=/var/lib/postgresql/data",
        links={f"usr/local/bin/{path.name}": str(path)
               for path in sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/*"))},
        setup="""chmod 700 "$PGDATA"
            if [ ! -s PG_VERSION ]; then
              initdb --username=postgres --pwfile=<(echo secret)
              echo "host all all all scram-sha-256" >>pg_hba.conf
              pg_ctl -o "-c listen_addresses=''" -w start
              psql -c 'create database app'
              pg_ctl -m fast -w stop
            fi
            set -- "$@" -c listen_addresses='*'"""),
    "mariadb": Service(
        "mariadb-server", "mariadbd", 3306, sql("mariadb -hserver -uapp -psecret app -Ne"),
        user="mysql", drops_rights=True, volumes="var/lib/mysql", folders="run/mysqld",
        texts=MY_CNF, setup="cat /proc/self/cgroup\n" + mysql_setup(
            "mariadbd", "mariadb",
            "mariadb-install-db --rpm --cross-bootstrap --skip-test-db "
            "--auth-root-authentication-method=normal",
            "mariadbd --skip-networking &", "kill $!; wait $!")),
    "mysql": Service(
        "", "mysqld", 3306, sql("mysql -hserver -uapp -psecret app -Ne"),
        user="mysql", drops_rights=True, volumes="var/lib/mysql", folders="run/mysqld",
        conda="bin/mysqld bin/mysql bin/mysqladmin share/mysql "
              "lib/plugin/component_reference_cache.so",
        texts=MY_CNF, setup=mysql_setup(
            "mysqld", "mysql", "mysqld --initialize-insecure",
            "mysqld --daemonize --skip-networking", "mysqladmin -uroot shutdown")),
    "mongo": Service(
        "python3", "mongod --bind_ip_all", 27017, """HOST=server JOURNAL=true python3 -c "if 1:
            from mongodb_client import CONCERN, request
            request({'insert': 't', 'documents': [{'n': $1}], 'writeConcern': CONCERN})
            assert len(request({'distinct': 't', 'key': 'n'})['values']) == $1" """,
        user="mongodb", drops_rights=True, volumes="data/db data/configdb", conda="bin/mongod",
        variables="GLIBC_TUNABLES=glibc.pthread.rseq=0 PYTHONPATH=/opt",
        copies={"opt/mongodb_client.py": support.ROOT / "examples/servers/mongodb_client.py"},
        setup="""grep -q '^flags.* avx' /proc/cpuinfo
            if [ ! -e WiredTiger ]; then
              mongod --fork --logpath /proc/$$/fd/1 --logappend --pidfilepath /tmp/mongod.pid
              mongod --shutdown
            fi"""),
    "influxdb": Service(
        "influxdb", "influxd", 8086,
        """post() { busybox wget -qO- --post-data "$2" "server:8086/$1"; }
            post query 'q=create database app' && post 'write?db=app' "t n=$1 $1" &&
            post 'query?db=app' 'q=select count(n) from t' | grep -F ",$1]]" """,
        user="influxdb", volumes="var/lib/influxdb", unsynced="the header of a series file",
        texts={"etc/influxdb/influxdb.conf": """meta = {dir = "/var/lib/influxdb/meta"}
            data = {dir = "/var/lib/influxdb/data", wal-dir = "/var/lib/influxdb/wal"}"""}),
    "redis": Service(
        "redis-server", "redis-server --protected-mode no", 6379,
        'redis-cli -h server set n $1 && [ "$(redis-cli -h server get n)" = $1 ] && '
        "redis-cli -h server bgsave",
        user="redis", drops_rights=True, volumes="data", setup="umask 077"),
    "memcached": Service(
        "memcached", "memcached", 11211,
        r"printf 'set n 0 0 5\r\nhello\r\nget n\r\nquit\r\n' | "
        "busybox nc server 11211 | grep hello", user="memcache"),
    "rabbitmq": Service(
        "rabbitmq-server amqp-tools", "/usr/lib/rabbitmq/bin/rabbitmq-server", 5672,
        """amqp-declare-queue -s server -d -q q$1 && amqp-publish -s server -p -r q$1 -b hello &&
            [ "$(amqp-get -s server -q q$1)" = hello ]""",
        user="rabbitmq", drops_rights=True, volumes="var/lib/rabbitmq",
        unsynced=".erlang.cookie", calm_seconds=12,
        folders="var/log/rabbitmq", setup='[ "$(hostname)" = "$(hostname -s)" ]',
        texts={"etc/rabbitmq/conf.d/10.conf": "loopback_users.guest = false\nlog.console = true"}),
    "mosquitto": Service(
        "mosquitto mosquitto-clients", "mosquitto -c /etc/mosquitto.conf", 1883,
        "mosquitto_pub -h server -q 1 -r -t n -m $1 && "
        '[ "$(mosquitto_sub -h server -t n -C 1)" = $1 ]',
        volumes="mosquitto/data mosquitto/log", setup="chown -R www-data: /mosquitto",
        texts={"etc/mosquitto.conf": "user www-data\nlistener 1883\nallow_anonymous true\n"
                                     "persistence true\npersistence_location /mosquitto/data/"}),
    "nats": Service(
        "nats-server", "nats-server --http_port 8222", 4222,
        r"(printf 'CONNECT {}\r\nSUB n 1\r\nPUB n 5\r\nhello\r\n'; sleep 1) | "
        "busybox nc server 4222 | grep hello"),
    "zookeeper": Service(
        "default-jre-headless zookeeper python3-kazoo",
        "/usr/share/zookeeper/bin/zkServer.sh start-foreground", 2181, """python3 -c "if 1:
            from kazoo.client import KazooClient
            (client := KazooClient('server')).start()
            client.ensure_path('/t/$1')
            assert len(client.get_children('/t')) == $1" """,
        user="zookeeper", drops_rights=True, volumes="data datalog logs", folders="conf",
        copies=JAVA, variables=JAVA_HOME, unsynced="zoo.cfg",
        texts={"etc/zookeeper/conf/environment": """ZOOCFGDIR=/conf ZOOCFG=/conf/zoo.cfg
            ZOO_LOG_DIR=/logs JAVA=$JAVA_HOME/bin/java SERVER_JVMFLAGS=-Xmx1000m
            CLASSPATH=/usr/share/java/slf4j-simple.jar:/usr/share/java/zookeeper.jar"""},
        setup=r"""[ -f /conf/zoo.cfg ] || printf '%s\n' dataDir=/data dataLogDir=/datalog \
              initLimit=5 syncLimit=2 'server.1=localhost:2888:3888;2181' >/conf/zoo.cfg
            [ -f myid ] || echo 1 >myid"""),
    "python": Service(
        "gunicorn", "gunicorn --bind :8000 --workers 2 --chdir /srv app:app", 8000, get(8000),
        texts={"srv/app.py": "def app(_, start):\n  start('200 OK', [])\n  return [b'hello']"}),
    "node": Service(
        "", "node /srv/app.js", 3000, get(3000), conda="bin/node",
        texts={"srv/app.js": """require("http").createServer(async (request, response) =>
            response.end(await require("fs/promises").readFile("/srv/page"))).listen(3000)"""}),
    "php": Service(
        "php-fpm libfcgi-bin", "php-fpm -y /etc/php-fpm.conf", 9000,
        "SCRIPT_FILENAME=/srv/app.php REQUEST_METHOD=GET cgi-fcgi -bind -connect server:9000 | "
        "grep HELLO", stop_signal="SIGQUIT",
        links={"usr/local/bin/php-fpm": str(path)
               for path in sorted(pathlib.Path("/usr/sbin").glob("php-fpm?*"))},
        texts={"srv/app.php": "<?php echo strtoupper('hello');",
               "etc/php-fpm.conf": """[global]\nerror_log = /proc/self/fd/2\ndaemonize = no
[www]\nuser = www-data\nlisten = 9000\naccess.log = /proc/self/fd/2
            catch_workers_output = yes\npm = dynamic\npm.max_children = 5
            pm.min_spare_servers = 1\npm.max_spare_servers = 3"""}),
    "tomcat": Service(
        "tomcat10", "/usr/share/tomcat10/bin/catalina.sh run", 8080, get(8080),
        folders="tomcat/logs tomcat/temp", variables=JAVA_HOME + " CATALINA_BASE=/tomcat",
        copies={**JAVA, "tomcat/conf": pathlib.Path("/usr/share/tomcat10/etc")},
        texts={"tomcat/webapps/ROOT/page": "hello"}),
    "ruby": Service(
        "puma ruby-rack", "puma --workers 2 --port 3000 /srv/config.ru", 3000, get(3000),
        texts={"srv/config.ru": "run ->(_) { [200, {}, ['hello']] }"}),
}
