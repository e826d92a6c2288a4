# Runs the regressions and 10,000 new seeds of each commit in four shards, and joins the results.
# A scheduled pipeline runs the job `night` instead, whose ledger says which failures are new and which are fixed.
stages: [seeds, report]

variables:
  PROGRAM: build/lock-service
  SEEDS: "10000"

default:
  # For `sim --bin`, a Docker runner needs security_opt = ["seccomp=unconfined"] in its config.toml.
  image: debian:forky
  # Set the variable PLUMBLINE_ARCHIVE of your repository to the URL of Plumbline's archive. Without it, the folder
  # packages/ must have the Debian packages, or the image must have libplumbline-dev.
  before_script:
    - if [ -n "$PLUMBLINE_ARCHIVE" ]; then apt-get update && apt-get install -y --no-install-recommends ca-certificates cmake curl g++ make && curl -fsSL "$PLUMBLINE_ARCHIVE" | tar -xz -C /usr/local --strip-components=1; fi
    - if [ -d packages ]; then apt-get update && apt-get install -y ./packages/*.deb; fi
    - command -v cmake || { apt-get update && apt-get install -y --no-install-recommends cmake g++ make; }
    - cmake -B build -DCMAKE_BUILD_TYPE=Release && cmake --build build

night:
  stage: seeds
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule"}]
  variables:
    SEEDS: "200000"
  timeout: 2h
  resource_group: plumbline-ledger
  # Several runners need a distributed cache. A night that finds no ledger fails, and so does the very first.
  cache:
    key: plumbline-ledger
    paths: [ledger]
    when: always
  script:
    - $PROGRAM sim scenarios --regressions regressions --seeds "$SEEDS" --time-budget 3600 --seed-base random --ledger ledger/plumbline.db --expect-ledger --accept accepted.txt --explain 600 --artifact plumbline-night --out out/night
  artifacts:
    name: plumbline-night
    when: always
    paths: [out/night]
    reports:
      junit: out/night/junit.xml

seeds:
  stage: seeds
  rules: [{if: $CI_PIPELINE_SOURCE != "schedule"}]
  parallel: 4
  script:
    - $PROGRAM sim scenarios --regressions regressions --seeds "$SEEDS" --seed-base "$CI_COMMIT_SHA" --shard auto --accept accepted.txt --out "out/shard-$CI_NODE_INDEX"
  artifacts:
    when: always
    paths: [out]

report:
  stage: report
  rules: [{if: $CI_PIPELINE_SOURCE != "schedule", when: always}]
  script:
    - $PROGRAM merge out/shard-* --out out/all --accept accepted.txt --artifact plumbline-report
  artifacts:
    name: plumbline-report
    when: always
    paths: [out/all]
    reports:
      junit: out/all/junit.xml
