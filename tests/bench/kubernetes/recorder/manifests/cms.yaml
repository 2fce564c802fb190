# A PHP application beside its web server, with uploads on NFS.
{{template "secret" .}}
  APP_KEY: "base64:{{token 32}}"
  DB_PASSWORD: "{{token 15}}"
  MAIL_PASSWORD: "{{token 15}}"
---
{{template "config" .}}
  www.conf: |
    [www]
    listen = /run/php/fpm.sock
    pm = dynamic
    pm.max_children = {{pick 12 24 48}}
    php_admin_value[upload_max_filesize] = 64M
    php_admin_value[opcache.validate_timestamps] = 0
---
{{template "service" .}}
  sessionAffinity: ClientIP
  ports: [{port: 80, targetPort: 8080}]
---
{{template "deployment" .}}
  replicas: {{pick 3 4 6}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      hostAliases: [{ip: 10.9.0.{{pick 14 23 57}}, hostnames: [legacy-db.example.internal, smtp.example.internal]}]
      containers:
      - name: php-fpm
        image: registry.example.com/{{.Team}}/cms:{{.Version}}-fpm
        workingDir: /var/www/html
        envFrom: [{secretRef: {name: {{.Name}}}}]
        lifecycle: {postStart: {exec: {command: [php, artisan, "config:cache"]}}}
        resources: {requests: {cpu: 300m, memory: 384Mi}}
        volumeMounts:
        - {name: socket, mountPath: /run/php}
        - {name: pool, mountPath: /usr/local/etc/php-fpm.d}
        - {name: uploads, mountPath: /var/www/html/storage/app}
      - name: httpd
        image: registry.example.com/{{.Team}}/cms:{{.Version}}-httpd
        readinessProbe: {httpGet: {path: /status.php, port: 8080}}
        volumeMounts: [{name: socket, mountPath: /run/php}, {name: uploads, mountPath: /htdocs/uploads, readOnly: true}]
      volumes:
      - {name: socket, emptyDir: {}}
      - {name: pool, configMap: {name: {{.Name}}}}
      - {name: uploads, nfs: {server: files.example.internal, path: /exports/{{.Team}}/uploads}}
